// Types of the versioned file store, whose RPCs are part of CoordinatorService.
//
// A file version is a list of extents of content-addressed chunks. To write files, upload their
// chunks in any order and on any connections, and then commit them. Every call is safe to retry,
// also on a new leader. src/protocol/file_name.h defines valid names and the limits.
include "common.thrift"

namespace cpp gradmill.wire

/** Identifies a version of a stored file. */
struct FileRef {
  1: string name,  // A relative path, such as data/sales.csv.
  2: i64 version   // The version, starting at 1. In a request, 0 selects the newest version.
}

/** Describes one version of a stored file. */
struct FileInfo {
  1: string name,
  2: i64 version,  // Starts at 1. A name's version numbers are not reused after a deletion.
  3: i64 bytes,
  4: i64 created (format = "time")
}

/** A byte range of a chunk. Several small files can share one chunk. */
struct FileExtent {
  1: common.BlobRef chunk,
  2: i32 offset,  // Offset of the range within the chunk.
  3: i32 bytes    // Length of the range, at least 1.
}

/** Stores a chunk durably. A chunk that is not committed within a day may be deleted. */
struct PutFileChunkRequest {
  1: i64 checksum,  // The 64-bit XXH3 of `data`, which detects corruption in transit.
  2: binary data    // From 1 byte to 4 MiB.
}

struct PutFileChunkResponse {
  1: common.BlobRef chunk  // Identifies the chunk in a FileExtent.
}

struct GetFileChunkRequest {
  1: common.BlobRef chunk
}

struct GetFileChunkResponse {
  1: binary data,  // The whole chunk, whose SHA-256 the coordinator has verified.
  2: i64 checksum  // The 64-bit XXH3 of `data`, which detects corruption in transit.
}

/** An object in an S3 bucket, with the content that it had when it was listed. */
struct ObjectVersion {
  1: string url,  // As s3://BUCKET/KEY.
  2: i64 bytes,
  3: string etag
}

/** Lists the object at a URL, or else those below it. The coordinator must allow the URL. */
struct ListObjectsRequest {
  1: string url,
  2: string cursor  // Empty, or the `next_cursor` of the previous response.
}

struct ListObjectsResponse {
  1: list<ObjectVersion> objects,  // In order of their keys.
  2: string next_cursor            // Empty on the last page.
}

/** Reads a range of an object. It fails if the object has changed. */
struct ReadObjectRequest {
  1: ObjectVersion object,
  2: i64 offset,
  3: i64 bytes  // From 1 to 4 MiB.
}

/** The name and content of a new file version. */
struct NewFile {
  1: string name,
  2: list<FileExtent> extents  // The content, in order.
}

/** Adds a version to each file, in one transaction. */
struct CommitFilesRequest {
  1: list<NewFile> files,   // At most 1000 files, with at most 65,536 extents in total.
  2: common.CallId call_id  // Idempotency key, remembered for a day.
}

struct CommitFilesResponse {
  1: list<FileInfo> files,        // The new versions, in the order of the request.
  2: list<common.Digest> missing  // Chunks to upload before retrying. If it is not empty, nothing
                                  // was committed.
}

/** A file version and its content. */
struct FileManifest {
  1: FileInfo file,
  2: list<FileExtent> extents
}

/** Looks up file versions. Throws NotFound if one does not exist. */
struct GetFilesRequest {
  1: list<FileRef> files  // At most 1000.
}

struct GetFilesResponse {
  1: list<FileManifest> files  // In the order of the request. Truncated to 65,536 extents in total;
                               // request the remaining files again.
}

/** Lists the newest version of each file that passes all filters. Empty filters are ignored. */
struct ListFilesRequest {
  1: string prefix,     // A literal prefix of the name, such as data/.
  2: string glob,       // A shell pattern for the whole name. Wildcards also match slashes.
  3: string server,     // A storage server, bucket or directory that holds a part of the file.
  4: i32 limit = 1000,  // Maximum number of entries, from 1 to 1000.
  5: string cursor,     // The previous page's `next_cursor`; empty for the first page.
  6: bool folders       // List each folder directly below the prefix instead of its files.
}

/** Lists the versions of a file. */
struct ListFileVersionsRequest {
  1: string name,
  2: i32 limit = 1000,  // Maximum number of entries, from 1 to 1000.
  3: string cursor      // The previous page's `next_cursor`; empty for the first page.
}

/** One page of a listing. Any page may be short or empty. */
struct FilePage {
  1: list<FileInfo> files,        // Files sorted by name, or versions sorted newest first.
  3: list<string> folders,        // Whole names with a final slash, sorted. Empty unless requested.
  2: optional string next_cursor  // Cursor of the next page; null on the last page.
}

/** Deletes files or single versions, in one transaction. Unknown names are ignored. */
struct DeleteFilesRequest {
  1: list<string> names,    // NAME for all versions, or NAME@VERSION. At most 1000.
  2: common.CallId call_id  // Idempotency key, remembered for a day.
}

/** Counts what was deleted. */
struct DeleteFilesResponse {
  1: i64 files,
  2: i64 versions,
  3: i64 bytes  // Total size of the versions.
}

/** A storage server that holds all or part of a file. */
struct FileServer {
  1: string address,  // The server's host:port.
  2: i64 bytes        // How much of the file the server holds.
}

/** Where a file version is stored. */
struct FileLocation {
  1: FileInfo file,
  2: string backend,            // One of directory, s3 or seaweedfs.
  3: string location,           // The directory, or s3://BUCKET/PREFIX.
  4: list<FileServer> servers,  // SeaweedFS only: the live volume servers, sorted by address.
  5: optional i32 copies        // SeaweedFS only: live copies of the least replicated chunk.
}
