// The web UI's single WebSocket. Its change events tell components when to refetch their data.
import type { Api } from "./client";

export type ChangeEvent = Pick<Api["Event"], "topic" | "key">;
const listeners = new Set<(event: ChangeEvent) => void>();

/** Subscribes to change events. Returns a function that unsubscribes. */
export function listen(listener: (event: ChangeEvent) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Sends a local reset event, so that every live query refetches. */
export function refreshAll() {
  listeners.forEach((listener) => listener({ topic: "reset", key: "" }));
}

/** Connects and reconnects until the returned function is called. Each connection starts with a reset event. */
export function connect(onState: (isOpen: boolean) => void): () => void {
  let socket: WebSocket;
  let timer = 0;
  const open = () => {
    socket = new WebSocket(`${location.origin.replace("http", "ws")}/api/v1/events`);
    socket.onopen = () => onState(true);
    socket.onmessage = ({ data }) => {
      const event = JSON.parse(data);
      listeners.forEach((listener) => listener(event));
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
