gradmill_library(
  USES net
  LINK Boost::headers
  HOT connection.cc event_streams.cc exchange.cc message.cc multipart.cc outgoing_body.cc request_reservation.cc
      response_writing.cc)
