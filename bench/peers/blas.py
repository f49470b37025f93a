#!/usr/bin/env python3
"""Prints the BLAS libraries of NumPy and PyTorch."""
import re

import numpy  # Loads the library that threadpoolctl finds.
import threadpoolctl
import torch

if __name__ == "__main__":
    blas = next(pool for pool in threadpoolctl.threadpool_info() if numpy.__name__ in pool["filepath"])
    torch_blas = re.search(r"BLAS_INFO=(\w+)", torch.__config__.show())[1]
    print(f"NumPy: {blas['internal_api']} for {blas['architecture']}; PyTorch: {torch_blas}")
