gradmill_sources(gradmill_pipeline_exchange
  SOURCES model_format.cc model_lookup.cc
          ../onnx/onnx_backbone.cc ../onnx/onnx_crosses.cc ../onnx/onnx_encoder.cc ../onnx/onnx_file.cc ../onnx/onnx_graph.cc ../onnx/onnx_inputs.cc ../onnx/onnx_member.cc
          ../onnx/onnx_mlp.cc ../onnx/onnx_trees.cc
  LINK onnx_proto protobuf::libprotobuf)
