"""Exports a PyTorch module to ONNX."""

import logging
import warnings
from typing import Any

import torch


def export_graph(
    module: torch.nn.Module,
    example: torch.Tensor,
    input_name: str,
    output_name: str,
    variable_axis: int | None = None,
) -> bytes:
    """Return a self-contained graph for inputs shaped like `example`, except on `variable_axis`."""
    logging.getLogger("torch.onnx").setLevel(logging.ERROR)
    shapes = None if variable_axis is None else ({variable_axis: torch.export.Dim.DYNAMIC},)
    with warnings.catch_warnings(action="ignore"):
        program: Any = torch.onnx.export(
            module,
            (example,),
            input_names=[input_name],
            output_names=[output_name],
            dynamic_shapes=shapes,
            dynamo=True,
            verbose=False,
        )
    model = program.model_proto
    # The exporter's annotations contain stack traces with the paths of this machine.
    for part in model.graph, *model.graph.node:
        part.ClearField("metadata_props")
    return bytes(model.SerializeToString())
