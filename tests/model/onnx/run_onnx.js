// Runs a model in ONNX Runtime, and fails unless its outputs match the expected values.
// usage: node run_onnx.js MODEL CASE, where CASE is the JSON that onnx_runtime_test.cc writes.
const assert = require('assert');
const fs = require('fs');
const ort = require('onnxruntime-node');

async function check(model, {rows, inputs, outputs, labels}) {
  const session = await ort.InferenceSession.create(model, {intraOpNumThreads: 1});
  const feeds = {};
  for (const {name, type, cells} of inputs) {
    feeds[name] = new ort.Tensor(type, cells.map(cell => cell ?? NaN), [rows, cells.length / rows]);
  }
  const result = await session.run(feeds);
  const actual = labels.length ? result.probabilities : result.predictions;
  assert.deepStrictEqual(actual.dims, [rows, outputs.length / rows]);
  outputs.forEach((ours, n) => assert(
      Math.abs(actual.data[n] - ours) <= 2e-5 * Math.max(1, Math.abs(ours)),
      `output ${n} is ${actual.data[n]}, not ${ours}`));
  assert.deepStrictEqual(result.label?.data ?? [], labels);
}

check(process.argv[2], JSON.parse(fs.readFileSync(process.argv[3]))).catch(error => {
  console.error(error);
  process.exitCode = 1;
});
