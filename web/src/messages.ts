// Formats the coordinator's diagnostics in the terms of the forms.
import type { Api } from "./api/client";
import { optionCaption } from "./form_text";
import { sentence } from "./text";

export type Diagnostic = Api["Diagnostic"];

/** The options that no form has a field for. */
const WITHOUT_FIELD = ["validation", "force"];

function settingText({ option, value }: Api["Remedy"]): string {
  if (option === "ignore") return `the checkbox${value ? "" : "es"} under “Features” in the training form`;
  const [caption, shown] = option === "as" ? ["Type", value?.split("=").at(-1)] : [optionCaption(option), value];
  return `“${caption}${shown ? `: ${shown}` : ""}”`;
}

export function messageText(source: string | Diagnostic): string {
  if (typeof source === "string") return sentence(source);
  const { option, message, remedy } = source;
  const advice =
    remedy && !WITHOUT_FIELD.includes(remedy.option) ? `; ${remedy.advice.split("{}").join(settingText(remedy))}` : "";
  return sentence(`${option && `${optionCaption(option)}: `}${message}${advice}`);
}
