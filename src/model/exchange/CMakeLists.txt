gradmill_sources(gradmill_pipeline_exchange
  SOURCES model_format.cc model_lookup.cc
          onnx_backbone.cc onnx_crosses.cc onnx_encoder.cc onnx_file.cc onnx_graph.cc onnx_inputs.cc onnx_member.cc
          onnx_mlp.cc onnx_trees.cc
  LINK onnx_proto protobuf::libprotobuf)
