"""Generate exam questions and their answers from a seed."""
