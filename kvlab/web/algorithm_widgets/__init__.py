"""Figures without servers. Each one lets the reader try one idea of `core/`."""
