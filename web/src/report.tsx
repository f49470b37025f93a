// The entry point of the self-contained evaluation report; see vite.config.js.
import { render } from "preact";
import type { Api } from "./api/client";
import { Title } from "./parts/basics";
import { EvaluationResults } from "./parts/evaluation_results";
import "./style.css";

const evaluation: Api["Evaluation"] = JSON.parse(document.getElementById("evaluation")!.textContent!);
render(
  <>
    <Title text={`Evaluation of ${evaluation.models.map(({ model }) => model).join(", ")}`} />
    <EvaluationResults of={evaluation} />
  </>,
  document.querySelector("main")!,
);
