// Training loss and validation error by epoch, for one fit at a time.
import { useState } from "preact/hooks";
import type { Api } from "../api/client";
import { number, percent } from "../text";
import { Card, Select } from "./basics";
import { Chart } from "./chart";
import { stepOf } from "./progress";

/** Shows the fit that the user chose, or else the first running fit. `job` must include task reports. */
export function LearningCurves({ job, hasClasses }: { job: Api["JobStatus"]; hasClasses: boolean }) {
  const [chosen, setChosen] = useState<string>();
  const finished = job.finished.map(({ round, tasks }) => ({ fit: round, node: "", curve: tasks[0]?.curve ?? [] }));
  const fits = [...finished, ...job.fits].filter((one) => one.curve.length > 0);
  const shown = fits.find((one) => (chosen ? one.fit === +chosen : one.node)) ?? fits.at(-1);
  if (!shown) return null;
  const hasFolds = job.kind !== "network";
  const chart = (y: string, metric: "training_loss" | "validation_error", format: (value: number) => string) => (
    <Chart
      key={`${metric} ${shown.fit}`}
      x="epoch"
      y={y}
      steps={10 * Math.ceil(shown.curve.at(-1)!.epoch / 10)}
      points={shown.curve.map((point) => [point.epoch, point[metric]])}
      format={format}
    />
  );
  return (
    <Card
      title="Learning curves"
      hint={hasFolds ? "Each network is validated on its held-out fold during training." : undefined}
    >
      <div class="row">
        <Select
          bare
          name="Network shown"
          value={String(shown.fit)}
          options={fits.map(({ fit }): [string, string] => [String(fit), `${stepOf(job)} ${fit}`])}
          onChange={setChosen}
        />
      </div>
      <div class="pair">
        {chart("training loss", "training_loss", number)}
        {hasFolds && chart(hasClasses ? "error rate" : "RMSE", "validation_error", hasClasses ? percent : number)}
      </div>
    </Card>
  );
}
