// Formats the coordinator's diagnostics in the terms of the forms.
import type { Api } from "./api/client";
import { sentence, words } from "./text";

export type Diagnostic = Api["Diagnostic"];

const CAPTIONS: Record<string, string> = {
  label: "Column to predict",
  ignore: "Features",
  as: "Type",
  group: "Group column",
  time: "Time column",
  budget: "Time budget",
  fine_tune: "Fine-tune",
  hidden: "Hidden layers",
};
/** The options that no form has a field for. */
const WITHOUT_FIELD = ["validation", "force"];

export const optionCaption = (option: string) => CAPTIONS[option] ?? option[0].toUpperCase() + words(option.slice(1));

function settingText({ option, value }: Api["Remedy"]): string {
  if (option === "ignore") return `the checkbox${value ? "" : "es"} under “Features”`;
  const shown = option === "as" ? value?.split("=").at(-1) : value;
  return `“${optionCaption(option)}${shown ? `: ${shown}` : ""}”`;
}

export function messageText(source: string | Diagnostic): string {
  if (typeof source === "string") return sentence(source);
  const { option, message, remedy } = source;
  const advice =
    remedy && !WITHOUT_FIELD.includes(remedy.option) ? `; ${remedy.advice.split("{}").join(settingText(remedy))}` : "";
  return sentence(`${option && `${optionCaption(option)}: `}${message}${advice}`);
}
