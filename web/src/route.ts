// The address of a page is a URL fragment: #/PART/ID...?tab=NAME.
import { useEffect, useState } from "preact/hooks";

function currentRoute() {
  const [path, query] = location.hash.split("?");
  const tab = new URLSearchParams(query).get("tab");
  try {
    return { segments: path.split("/").slice(1).map(decodeURIComponent), tab };
  } catch {
    return { segments: [], tab };
  }
}

/** Returns the decoded segments of the page's path, and its open tab. */
export function useRoute() {
  const [route, setRoute] = useState(currentRoute);
  useEffect(() => {
    const update = () => setRoute(currentRoute());
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return route;
}

/** Returns the address of a tab of the current page. */
export const tabLink = (tab: string) => `${location.hash.split("?")[0]}?tab=${tab.toLowerCase()}`;
