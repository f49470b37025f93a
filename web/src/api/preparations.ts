// Long-running imports.
import { useEffect, useRef, useState } from "preact/hooks";
import { api, Problem, unwrap, type Api } from "./client";

type Preparation = Api["Preparation"];

/**
 * `follow` polls a preparation and updates `running`. It throws Problem on failure, and returns
 * undefined if the user has left the page; the preparation then continues on the coordinator.
 */
export function usePreparation() {
  const [running, setRunning] = useState<Preparation>();
  const isMounted = useRef(true);
  useEffect(() => () => void (isMounted.current = false), []);
  const follow = async (status: Preparation) => {
    const params = { path: { preparation_id: status.preparation_id } };
    try {
      while (status.state === "running" && isMounted.current) {
        setRunning(status);
        await new Promise((resolve) => setTimeout(resolve, 300));
        status = await unwrap(api.GET("/api/v1/preparations/{preparation_id}", { params }));
      }
    } finally {
      setRunning(undefined);
    }
    if (status.state === "failed") throw new Problem(400, status.message);
    return isMounted.current ? status : undefined;
  };
  /** Returns the name under which a job finds a backbone. A missing hub model is imported first. */
  const ensureBackbone = async (source: string) => {
    if (!source.startsWith("hf:")) return source;
    const { models } = await unwrap(api.GET("/api/v1/models", { params: { query: { limit: 1000 } } }));
    if (models.some(({ backbone, job_id }) => backbone?.source === source && !job_id)) return source;
    return (await follow(await unwrap(api.POST("/api/v1/preparations:import", { body: { source } }))))?.model;
  };
  return { running, follow, ensureBackbone };
}
