"""The finale after chapter 9: the fuzzer attacks the reader's database (attack.py), and it gets a card."""
