// The first rows of a table, as the coordinator parsed them.
import type { Api } from "../api/client";
import { Card, Pager, useSlice } from "./basics";

export function Preview({ of: { names, preview, schema } }: { of: Api["DataDescription"] }) {
  const shown = useSlice([...names.keys()], 30);
  const classOf = (column: number) => (schema?.labels.includes(names[column]) ? "target" : "");
  return (
    <Card title="Preview" hint={`The first ${preview.length} rows, as parsed. The target is highlighted.`}>
      <div class="scroll" tabIndex={0} role="group" aria-label="First rows">
        <table>
          <thead>
            <tr>
              {shown.some.map((column) => (
                <th class={classOf(column)}>{names[column]}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {preview.map((row) => (
              <tr>
                {shown.some.map((column) => (
                  <td class={classOf(column)}>
                    <span class="cut">{row[column]}</span>
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <Pager {...shown} of="columns" />
    </Card>
  );
}
