// The page's one WebSocket, which tells when it is worth asking again.
import type { Api } from "./client";

export type News = Pick<Api["Event"], "topic" | "key">;
const listeners = new Set<(news: News) => void>();

/** Returns the way to stop listening. */
export function listen(listener: (news: News) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Makes all that is shown ask again. */
export function refreshAll() {
  listeners.forEach((listener) => listener({ topic: "reset", key: "" }));
}

/** Connects, again and again; each connection begins with a reset. Returns the way to end that. */
export function connect(onState: (isOpen: boolean) => void): () => void {
  let socket: WebSocket;
  let timer = 0;
  const open = () => {
    socket = new WebSocket(`${location.origin.replace("http", "ws")}/api/v1/events`);
    socket.onopen = () => onState(true);
    socket.onmessage = ({ data }) => {
      const news = JSON.parse(data);
      listeners.forEach((listener) => listener(news));
    };
    socket.onclose = () => {
      onState(false);
      timer = setTimeout(open, 500 + 1000 * Math.random());
    };
  };
  open();
  return () => {
    clearTimeout(timer);
    socket.onclose = null;
    socket.close();
  };
}
