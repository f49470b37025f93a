"""Turns a pretrained model from the Hugging Face hub or from disk into one model file.

The C++ programs run ``python -P -m gradmill.importer`` and read one line of JSON from its standard
output. This package is internal, and it is the only part of gradmill that contacts the hub.
"""
