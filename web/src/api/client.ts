// The HTTP API client, with types generated from the OpenAPI document.
import createClient from "openapi-fetch";
import type { components, paths } from "./schema";

export type { paths };
export type Api = components["schemas"];
export type Training = Partial<paths["/api/v1/jobs"]["post"]["requestBody"]["content"]["application/json"]>;

/** The headers of every request. */
export const commonHeaders: Record<string, string> = {};

export const api = createClient<paths>({ headers: commonHeaders });

/** An error response from the coordinator. Status 0 means that no response arrived. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    detail = "the coordinator is not responding",
    readonly diagnostic?: Api["Diagnostic"] | null,
  ) {
    super(detail);
  }
}

/** Returns the body of a successful response. Throws Problem if the request failed. */
export async function unwrap<T>(call: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<T> {
  const result = await call.catch(() => undefined);
  const problem = result?.error as Api["Problem"] | undefined;
  if (!result?.response.ok) throw new Problem(result?.response.status ?? 0, problem?.detail, problem?.diagnostic);
  return result.data as T;
}

interface SendOptions {
  method?: "POST" | "PUT";
  /** The media type of the request body. */
  type?: string;
  /** Receives the fraction of the file that has been sent, from 0 to 1. */
  onProgress?: (share: number) => void;
}

/** Uploads a file with XMLHttpRequest, because fetch cannot report progress. Throws Problem. */
export function sendFile<T>(url: string, file: File, options: SendOptions = {}): Promise<T> {
  const { method = "POST", type = "text/csv", onProgress } = options;
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open(method, url);
    request.setRequestHeader("Content-Type", type);
    for (const [name, value] of Object.entries(commonHeaders)) request.setRequestHeader(name, value);
    request.responseType = "json";
    request.upload.onprogress = (event) => onProgress?.(event.loaded / event.total);
    request.onloadend = () =>
      request.status === 200
        ? resolve(request.response)
        : reject(new Problem(request.status, request.response?.detail, request.response?.diagnostic));
    request.send(file);
  });
}

/** These helpers build the path parameters of job and model endpoints. */
export const jobParams = (job_id: string) => ({ params: { path: { job_id } } });
export const modelParams = (model: string) => ({ params: { path: { model } } });
