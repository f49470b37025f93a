gradmill_sources(gradmill_http_server
  SOURCES connection.cc message.cc outgoing_body.cc request_reservation.cc)
