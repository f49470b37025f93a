// The cluster's nodes.
import { api, unwrap } from "./client";
import { useWholeList, type RefetchOptions } from "./hooks";

export const useNodes = (refetch: RefetchOptions = { topic: "nodes" }) =>
  useWholeList(
    (query) => unwrap(api.GET("/api/v1/nodes", { params: { query } })),
    (page) => page.nodes,
    refetch,
  );

/** Returns a function that maps a node's address to its name, if it has one. */
export function useNodeNames() {
  const { data = [] } = useNodes();
  return (address: string | null) => data.find(({ node }) => node === address)?.name || address;
}
