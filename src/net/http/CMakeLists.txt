gradmill_sources(gradmill_http
  SOURCES connection.cc message.cc outgoing_body.cc request_reservation.cc)
