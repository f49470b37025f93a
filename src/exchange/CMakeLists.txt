gradmill_library(gradmill_exchange
  SOURCES model_format.cc onnx_encoder.cc onnx_file.cc onnx_graph.cc
  LINK gradmill_model_formats gradmill_table onnx_proto)
