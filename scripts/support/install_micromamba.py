"""Installs conda-forge's micromamba with py-rattler; see fetch-conda.

usage: install_micromamba.py PREFIX
"""

import asyncio
import os
import sys

import rattler


async def install(prefix):
    records = await rattler.solve(["conda-forge"], ["micromamba 2.9.*"], virtual_packages=rattler.VirtualPackage.detect())
    await rattler.install(records, prefix, show_progress=False)


asyncio.run(install(sys.argv[1]))
os._exit(0)  # The threads of py-rattler can crash an interpreter that is shutting down.
