"""The scenario language: a parser and an interpreter for scripts of requests, faults and assertions."""
