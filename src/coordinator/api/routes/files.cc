// The versioned file store. Uploads and downloads are streamed.
#include "coordinator/api/routes/routes.h"
#include "coordinator/service/file_report.h"
#include "coordinator/service/file_stream.h"
#include "wire/file_convert.h"

namespace gradmill::coordinator::web {
namespace {

http::Response put_stored_file(Call& call) {
  const auto request = wire::from_json<wire::FileChangeRequest>(
      with_own_call_id(call, fields_in_url(call, wire::describe<wire::FileChangeRequest>())));
  const FileManifest file = receive_file(call, request.name, kFileExtentsMax * kFileChunkBytesMax);
  const FileVersion added = call.backend.files.commit({&file, 1}, request.call_id).added.at(0);
  call.subject = added.ref().text();
  return json_response(wire::to_json(report_file(added)));
}

http::Response get_stored_file(Call& call, const wire::FileRef& request) {
  return send_file(call, wire::file_ref_from(request));
}

wire::DeleteFilesResponse delete_stored_file(Call& call, const wire::DeleteFileRequest& request) {
  check_file_name(request.name);
  require_input(request.version >= 0, "'version' must not be negative");
  const FileRef file = {request.name, request.version};
  wire::DeleteFilesRequest batch;
  batch.names = {file.text()};
  batch.call_id = request.call_id;
  wire::DeleteFilesResponse deleted = call.invoke(&Service::deleteFiles, batch);
  if (deleted.files == 0) {
    throw no_such_file(file);
  }
  return deleted;
}

}  // namespace

http::Response send_file(Call& call, const FileRef& ref) {
  const FileManifest file = call.backend.files.open(ref);
  call.exchange.reserve_memory(kFileChunkBytesMax);
  const auto reader = std::make_shared<FileReader>(call.backend.files, file);
  const std::string base_name = ref.name.substr(ref.name.rfind('/') + 1);
  return {.type = kBytes,
          .headers = {attachment_header(base_name),
                      {"Gradmill-File-Version", std::to_string(file.info.version)}},
          .source = http::BodySource{file.info.bytes, [reader](std::size_t bytes_max) {
                                       return reader->read(bytes_max);
                                     }}};
}

FileManifest receive_file(Call& call, const std::string& name, std::uint64_t bytes_max) {
  if (call.request().media_type().starts_with("multipart/")) {
    throw wrong_type(call.request(), "the raw file content, as sent by curl --data-binary @FILE");
  }
  FileWriter writer(call.backend.files, name);
  std::uint64_t received = 0;
  call.exchange.read(bytes_max, [&](std::string_view part) {
    if (received < kFileChunkBytesMax) {  // The writer buffers one chunk.
      call.exchange.reserve_memory(part.size());
    }
    received += part.size();
    writer.write(part);
  });
  call.check_right();
  FileManifest file = std::move(writer).finish();
  call.exchange.resize_reservation(0);
  return file;
}

Routes file_routes() {
  return {
      route("GET /api/v1/files", "listFiles", "List stored files by name.", &Service::listFiles),
      body_route<wire::FileChangeRequest>("PUT /api/v1/files/{name}",
                                          "commitFiles",
                                          "Upload a new version of a file.",
                                          put_stored_file)
          .taking({kBytes})
          .returning({kJson, "FileInfo"}),
      route("GET /api/v1/files/{name}", "getFiles", "Download a file version.", get_stored_file)
          .returning({kBytes}),
      route("DELETE /api/v1/files/{name}",
            "deleteFiles",
            "Delete a file, or one of its versions.",
            delete_stored_file),
      route("GET /api/v1/files/{name}/versions",
            "listFileVersions",
            "List the versions of a file, newest first.",
            &Service::listFileVersions),
      route("GET /api/v1/files/{name}/location",
            "locateFile",
            "Show which servers hold a file version.",
            &Service::locateFile),
  };
}

}  // namespace gradmill::coordinator::web
