// The functions that ml/learners/trees/tree_grower.cc uses; see original.h.
#include <xgboost/c_api.h>

#include "client/delay_load/original.h"

namespace {

using gradmill::delay_load::original;

/// Calls the function that `stub` stands for, and returns its status, which is -1 on failure.
template <auto stub>
int call_original(const char* name, auto... arguments) {
  const auto function = original<stub>(name);
  return function == nullptr ? -1 : function(arguments...);
}

}  // namespace

const char* XGBGetLastError() {
  const auto function = original<XGBGetLastError>(__func__);
  return function == nullptr ? "cannot load " GRADMILL_SONAME "; install that library" : function();
}

void XGBoostVersion(int* major, int* minor, int* patch) {
  if (const auto function = original<XGBoostVersion>(__func__)) {
    function(major, minor, patch);
  }
}

int XGProxyDMatrixCreate(DMatrixHandle* out) {
  return call_original<XGProxyDMatrixCreate>(__func__, out);
}

int XGProxyDMatrixSetDataDense(DMatrixHandle handle, const char* c_interface_str) {
  return call_original<XGProxyDMatrixSetDataDense>(__func__, handle, c_interface_str);
}

// NOLINTNEXTLINE(readability-function-size): XGBoost fixes the parameters
int XGQuantileDMatrixCreateFromCallback(DataIterHandle iter,
                                        DMatrixHandle proxy,
                                        DataIterHandle ref,
                                        DataIterResetCallback* reset,
                                        XGDMatrixCallbackNext* next,
                                        const char* config,
                                        DMatrixHandle* out) {
  return call_original<XGQuantileDMatrixCreateFromCallback>(
      __func__, iter, proxy, ref, reset, next, config, out);
}

int XGDMatrixFree(DMatrixHandle handle) { return call_original<XGDMatrixFree>(__func__, handle); }

int XGBoosterCreate(const DMatrixHandle dmats[], bst_ulong len, BoosterHandle* out) {
  return call_original<XGBoosterCreate>(__func__, dmats, len, out);
}

int XGBoosterFree(BoosterHandle handle) { return call_original<XGBoosterFree>(__func__, handle); }

int XGBoosterSetParam(BoosterHandle handle, const char* name, const char* value) {
  return call_original<XGBoosterSetParam>(__func__, handle, name, value);
}

int XGBoosterTrainOneIter(
    BoosterHandle handle, DMatrixHandle dtrain, int iter, const char* grad, const char* hess) {
  return call_original<XGBoosterTrainOneIter>(__func__, handle, dtrain, iter, grad, hess);
}

int XGBoosterPredictFromDMatrix(BoosterHandle handle,
                                DMatrixHandle dmat,
                                const char* config,
                                const bst_ulong** out_shape,
                                bst_ulong* out_dim,
                                const float** out_result) {
  return call_original<XGBoosterPredictFromDMatrix>(
      __func__, handle, dmat, config, out_shape, out_dim, out_result);
}

int XGBoosterSaveModelToBuffer(BoosterHandle handle,
                               const char* config,
                               bst_ulong* out_len,
                               const char** out_dptr) {
  return call_original<XGBoosterSaveModelToBuffer>(__func__, handle, config, out_len, out_dptr);
}
