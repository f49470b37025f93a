"""A confined child process that runs Python libraries on untrusted data for the C++ programs.

The parent starts ``python -P -m gradmill.worker`` with a stream socket as descriptor 3, sends
requests (see `frames`), enforces time limits, and replaces a worker that dies. This package is
internal and does not need the extension module.
"""
