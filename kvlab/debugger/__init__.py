"""The core of both debuggers. It only reads a record, so it also goes backward."""
