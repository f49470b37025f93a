gradmill_sources(gradmill_http_server
  SOURCES connection.cc event_streams.cc exchange.cc message.cc multipart.cc outgoing_body.cc
          request_reservation.cc response_writing.cc)
