#include "model/formats/npz_file.h"

#include <cmath>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/formats/npy_array.h"
#include "base/formats/zip_archive.h"
#include "ml/parameter_bytes.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::formats {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

ModelFile decode_archive(std::string_view bytes) { return decode_npz(bytes, "m", {"relu"}); }

std::string archive_error(const std::string& bytes) {
  std::string message = error_of([&] { return decode_archive(bytes); });
  EXPECT_THAT(message, StartsWith("m: is not a model: "));
  EXPECT_EQ(message.find('\n'), std::string::npos);
  return message;
}

/// Unpacks an archive so that a test can modify its entries and repack it.
class Files {
 public:
  explicit Files(const std::string& archive) {
    const ZipReader zip(archive, 200, "files:");
    for (std::size_t i = 0; i < zip.entries().size(); ++i) {
      files_.emplace_back(zip.entries()[i].name, zip.read(i));
    }
  }

  Files& put(const std::string& name, const std::string& bytes) {
    for (auto& [known, content] : files_) {
      if (known == name) {
        content = bytes;
        return *this;
      }
    }
    files_.emplace_back(name, bytes);
    return *this;
  }
  Files& put_array(const std::string& name,
                   const std::string& dtype,
                   const std::vector<std::uint64_t>& shape,
                   const std::string& data) {
    return put(name + ".npy", npy_header(dtype, shape) + data);
  }
  Files& remove(const std::string& name) {
    std::erase_if(files_, [&](const auto& file) { return file.first == name; });
    return *this;
  }

  std::string archive() const {
    std::vector<ZipContent> contents;
    contents.reserve(files_.size());
    for (const auto& [name, bytes] : files_) {
      contents.push_back({name, bytes, {}});
    }
    return write_zip(contents);
  }

 private:
  std::vector<std::pair<std::string, std::string>> files_;
};

Files files() { return Files(encode_npz(standardized_model())); }

template <typename T>
std::string bytes_of(const std::vector<T>& values) {
  return ml::bytes_from<T>(values);
}

TEST(NpzFile, RoundTrips) {
  for (const ModelFile& model : {float_model(), double_model(), standardized_model()}) {
    const std::string bytes = encode_npz(model);
    const ModelFile back = decode_archive(bytes);
    EXPECT_EQ(first_network(back).spec().topology, first_network(model).spec().topology);
    EXPECT_EQ(back.metadata, model.metadata);
    EXPECT_EQ(back.problem.standardization, model.problem.standardization);
    EXPECT_EQ(parameters_of(back), parameters_of(model));
    EXPECT_EQ(encode_npz(back), bytes);
    EXPECT_EQ(encode_model_header(back), encode_model_header(model));
  }
}

TEST(NpzFile, RenewsTheDigestOfEditedArrays) {
  ModelFile model = float_model();
  model.metadata["parameters_sha256"] = sha256("the arrays before the edit").hex();
  EXPECT_EQ(decode_archive(encode_npz(model)).metadata.at("parameters_sha256"),
            ml::parameters_digest(model.members).hex());
}

TEST(NpzFile, SupportsMaximumDepth) {
  ModelFile model = zero_model(std::vector<std::uint32_t>(65, 1));
  model.problem.standardization = {{1}, {2}};
  model.metadata = {{"a", "b"}};
  EXPECT_EQ(first_network(decode_archive(encode_npz(model))).spec().topology,
            first_network(model).spec().topology);
}

TEST(NpzFile, MetadataAndStandardizationAreOptional) {
  const ModelFile back =
      decode_archive(files().remove("metadata.npy").remove("mean.npy").remove("std.npy").archive());
  EXPECT_TRUE(back.metadata.empty());
  EXPECT_TRUE(back.problem.standardization.empty());
  EXPECT_EQ(parameters_of(back), parameters_of(float_model()));
}

TEST(NpzFile, AcceptsArraysInAnyOrder) {
  const std::string bytes = encode_npz(float_model());
  const ZipReader zip(bytes, 10, "m:");
  const std::string first = zip.entries().front().name;
  const std::string moved = Files(bytes).remove(first).put(first, zip.read(0)).archive();
  EXPECT_NE(moved, bytes);
  EXPECT_EQ(parameters_of(decode_archive(moved)), parameters_of(float_model()));
}

TEST(NpzFile, AcceptsFloatStandardization) {
  const ModelFile back =
      decode_archive(files()
                         .put_array("mean", "<f4", {3}, bytes_of<float>({0.5F, -1, 0}))
                         .put_array("std", "<f4", {3}, bytes_of<float>({1, 2, 0.25F}))
                         .archive());
  EXPECT_EQ(back.problem.standardization, (ml::Standardization{{0.5, -1, 0}, {1, 2, 0.25}}));
}

TEST(NpzFile, AcceptsUnicodeAndByteStringMetadata) {
  const std::string wide = std::string("{\0\0\0}\0\0\0\0\0\0\0", 12);
  EXPECT_TRUE(
      decode_archive(files().put_array("metadata", "<U3", {1}, wide).archive()).metadata.empty());
  EXPECT_EQ(
      decode_archive(files().put_array("metadata", "|S9", {}, "{\"a\":\"b\"}").archive()).metadata,
      (std::map<std::string, std::string>{{"a", "b"}}));
}

TEST(NpzFile, RejectsTruncationAndTrailingBytes) {
  const std::string bytes = encode_npz(standardized_model());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    const std::string cut(bytes, 0, size);
    EXPECT_THROW(static_cast<void>(decode_archive(cut)), Error) << size;
  }
  EXPECT_THROW(static_cast<void>(decode_archive(bytes + '\0')), Error);
  EXPECT_THAT(archive_error(""), EndsWith("it is not a complete zip archive"));
}

TEST(NpzFile, CorruptionNeverChangesParameters) {
  const ModelFile model = standardized_model();
  const std::string bytes = encode_npz(model);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    for (unsigned bit = 1; bit < 256; bit *= 2) {
      std::string changed = bytes;
      changed[at] = static_cast<char>(static_cast<unsigned char>(bytes[at]) ^ bit);
      try {
        const ModelFile back = decode_archive(changed);
        EXPECT_EQ(parameters_of(back), parameters_of(model)) << at;
        EXPECT_EQ(back.problem.standardization, model.problem.standardization) << at;
      } catch (const Error& error) {
        EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      }
    }
  }
}

TEST(NpzFile, RejectsCompressedOrEncryptedArray) {
  // The method is in the local and in the central header of the first entry.
  std::string bytes = encode_npz(float_model());
  const std::size_t central = bytes.find("PK\1\2");
  bytes[8] = 8;
  bytes[central + 10] = 8;
  EXPECT_THAT(
      archive_error(bytes),
      EndsWith("'layers.0.weight.npy' is compressed; save it uncompressed with numpy.savez"));
  bytes = encode_npz(float_model());
  bytes[6] |= 1;
  bytes[central + 8] |= 1;
  // The content's size excludes an encryption header of 12 bytes.
  bytes[central + 24] = bytes[22] = static_cast<char>(bytes[22] - 12);
  EXPECT_THAT(archive_error(bytes), EndsWith("'layers.0.weight.npy' is encrypted"));
}

TEST(NpzFile, RejectsEntryLargerThanFile) {
  std::string bytes = encode_npz(float_model());
  const std::size_t central = bytes.find("PK\1\2");
  for (const std::size_t at : {std::size_t{18}, std::size_t{22}, central + 20, central + 24}) {
    bytes.replace(at, 4, "\xF0\xFF\xFF\x7F");
  }
  EXPECT_THROW(static_cast<void>(decode_archive(bytes)), Error);
  // Either libzip's consistency check or the reader's size check may fail first.
  EXPECT_THAT(archive_error(bytes),
              testing::AnyOf(HasSubstr("not a complete zip"), HasSubstr("more than")));
}

TEST(NpzFile, RejectsDuplicateArray) {
  std::string bytes = Files(encode_npz(float_model())).put("layers.1.bias.npX", "").archive();
  for (std::size_t at = 0; (at = bytes.find(".npX", at)) != std::string::npos;) {
    bytes[at + 3] = 'y';
  }
  EXPECT_THAT(archive_error(bytes), EndsWith("it has 'layers.1.bias.npy' twice"));
}

TEST(NpzFile, RejectsTooManyArrays) {
  Files many = files();
  for (int i = 0; i < 8189; ++i) {
    many.put(std::to_string(i), "");
  }
  EXPECT_THAT(archive_error(many.archive()),
              EndsWith("it has 8196 arrays; at most 8195 are allowed"));
}

TEST(NpzFile, RejectsUnknownArrayNames) {
  const std::string array = npy_header("<f4", {0});
  EXPECT_THAT(archive_error(files().put("labels.npy", array).archive()),
              HasSubstr("'labels' is not a valid tensor name; expected layers.N.weight"));
  EXPECT_THAT(archive_error(files().put("layers.64.bias.npy", array).archive()),
              HasSubstr("'layers.64.bias' is not a valid tensor name"));
  EXPECT_THAT(archive_error(files().put("../\n.npy", array).archive()),
              HasSubstr("'../\\x0a' is no"));
  EXPECT_THAT(archive_error(files().put("backbone.graph.npy", array).archive()),
              EndsWith("only as .safetensors"));
  EXPECT_THAT(archive_error(files().put("mean", array).archive()),
              EndsWith("'mean' is not a .npy file"));
}

TEST(NpzFile, RejectsMissingTensor) {
  EXPECT_THAT(archive_error(files().remove("layers.0.bias.npy").archive()),
              EndsWith("layers.0.bias is missing"));
  EXPECT_THAT(archive_error(files().remove("layers.1.weight.npy").archive()),
              EndsWith("layers.1.weight is missing"));
  EXPECT_THAT(archive_error(write_zip({{"metadata.npy", npy_header("|S2", {}) + "{}", {}}})),
              HasSubstr("it has no layers"));
}

TEST(NpzFile, RejectsInvalidTensor) {
  const std::string zeros(64, '\0');
  const auto with_bias =
      [&](const std::string& dtype, const std::vector<std::uint64_t>& shape, std::size_t bytes) {
        return archive_error(
            files().put_array("layers.1.bias", dtype, shape, zeros.substr(0, bytes)).archive());
      };
  for (const std::string dtype : {">f4", "<f2", "<i8", "|O", "<c8", "|V4", "f4"}) {
    EXPECT_THAT(with_bias(dtype, {4}, 16),
                EndsWith("layers.1.bias has dtype '" + dtype + "'; store weights as <f4 or <f8"));
  }
  EXPECT_THAT(with_bias("<f8", {4}, 32), HasSubstr("layers.1.bias has the wrong dtype"));
  EXPECT_THAT(with_bias("<f4", {4, 1}, 16), EndsWith("layers.1.bias needs shape [out]"));
  EXPECT_THAT(with_bias("<f4", {}, 4), EndsWith("layers.1.bias needs shape [out]"));
  EXPECT_THAT(with_bias("<f4", {5}, 20), HasSubstr("layers.1.bias does not match the shape of"));
  EXPECT_THAT(with_bias("<f4", {0}, 0), HasSubstr("layers.1.bias has 0 in its shape"));
  EXPECT_THAT(with_bias("<f4", {4}, 12),
              EndsWith("layers.1.bias has 12 bytes of data; its shape requires 16"));
  EXPECT_THAT(archive_error(files().put("layers.1.bias.npy", "PK").archive()),
              EndsWith("layers.1.bias is not a NumPy array"));
  std::string fortran = npy_header("<f4", {2, 3}) + std::string(24, '\0');
  fortran.replace(fortran.find("False, "), 7, "True,  ");
  EXPECT_THAT(archive_error(files().put("layers.0.weight.npy", fortran).archive()),
              HasSubstr("layers.0.weight is in Fortran order"));
}

TEST(NpzFile, RejectsTooManyParameters) {
  EXPECT_THAT(
      archive_error(files().put_array("layers.0.weight", "<f4", {65'536, 65'536}, "").archive()),
      EndsWith("layers.0.weight has 0 bytes of data; its shape requires 17179869184"));
}

TEST(NpzFile, RejectsNonFiniteValue) {
  for (const float wrong : {std::nanf(""), std::numeric_limits<float>::infinity()}) {
    EXPECT_THAT(
        archive_error(files()
                          .put_array("layers.1.bias", "<f4", {4}, bytes_of<float>({0, 1, wrong, 3}))
                          .archive()),
        EndsWith("layers.1.bias has a non-finite value at index 2"));
    EXPECT_THAT(
        archive_error(
            files().put_array("mean", "<f8", {3}, bytes_of<double>({0, wrong, 1})).archive()),
        EndsWith("mean has a non-finite value at index 1"));
  }
}

TEST(NpzFile, RejectsInvalidStandardization) {
  EXPECT_THAT(archive_error(files().remove("std.npy").archive()),
              EndsWith("needs 3 means and 3 standard deviations"));
  const std::string two = bytes_of<double>({1, 2});
  EXPECT_THAT(
      archive_error(
          files().put_array("mean", "<f8", {2}, two).put_array("std", "<f8", {2}, two).archive()),
      EndsWith("needs 3 means and 3 standard deviations"));
  EXPECT_THAT(
      archive_error(files().put_array("std", "<f8", {3}, bytes_of<double>({1, 0, 1})).archive()),
      EndsWith("its standard deviations must all be positive"));
  EXPECT_THAT(
      archive_error(files().put_array("std", "<i8", {3}, bytes_of<double>({1, 1, 1})).archive()),
      HasSubstr("std has dtype '<i8'"));
}

TEST(NpzFile, RejectsInvalidMetadata) {
  const auto with = [](const std::string& dtype,
                       const std::vector<std::uint64_t>& shape,
                       const std::string& data) {
    return archive_error(files().put_array("metadata", dtype, shape, data).archive());
  };
  EXPECT_THAT(with("|S2", {}, "[]"), EndsWith("metadata is not JSON"));
  EXPECT_THAT(with("|S7", {}, "{\"a\":1}"), EndsWith("metadata 'a' is not a string"));
  EXPECT_THAT(with("|S16", {}, "{\"a\":\"\",\"a\":\"b\"}"), EndsWith("metadata has 'a' twice"));
  EXPECT_THAT(with("|S3", {}, "{}"), HasSubstr("metadata is not a single string"));
  EXPECT_THAT(with("|S1", {2}, "{}"), HasSubstr("metadata is not a single string"));
  EXPECT_THAT(with("|O", {}, "{}"), HasSubstr("metadata is not a single string"));
  EXPECT_THAT(with("<U0", {}, "{}"), HasSubstr("metadata is not a single string"));
  EXPECT_THAT(with("|S2", {}, "{\xFF"), HasSubstr("non-ASCII characters"));
  EXPECT_THAT(with("<U1", {}, std::string("{\1\0\0", 4)), HasSubstr("non-ASCII characters"));
}

TEST(NpzFile, RejectsStandardizationInMetadata) {
  const std::string text = R"({"standardization_mean":"[0]"})";
  EXPECT_THAT(
      archive_error(
          files().put_array("metadata", "|S" + std::to_string(text.size()), {}, text).archive()),
      EndsWith("metadata has standardization_mean; use the arrays 'mean' and 'std' instead"));
}

TEST(NpzFile, EncodingRejectsInvalidUtf8Metadata) {
  ModelFile model = float_model();
  model.metadata["a"] = "\xFF";
  EXPECT_EQ(error_of([&] { return encode_npz(model); }), "the model's metadata is not valid UTF-8");
}

}  // namespace
}  // namespace gradmill::formats
