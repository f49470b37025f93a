gradmill_library(
  USES ml/learners/trees model
  LINK ONNX::onnx_proto protobuf::libprotobuf
  COLD onnx_backbone.cc onnx_crosses.cc onnx_encoder.cc onnx_file.cc onnx_graph.cc onnx_inputs.cc onnx_member.cc
       onnx_mlp.cc onnx_trees.cc)
