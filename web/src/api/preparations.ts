// Long-running imports.
import { useEffect, useRef, useState } from "preact/hooks";
import { api, Problem, unwrap, type Api } from "./client";

type Preparation = Api["Preparation"];

/** Asks which extras the cluster lacks for training on images. */
export const checkExtras = () => unwrap(api.GET("/api/v1/preparations:check"));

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
  /** Imports a short name or a hub source unless it is registered. Returns false if the user has left the page. */
  const ensureBackbone = async (source: string) =>
    Boolean(
      await follow(await unwrap(api.POST("/api/v1/preparations:import", { body: { source, if_missing: true } }))),
    );
  return { running, follow, ensureBackbone };
}
