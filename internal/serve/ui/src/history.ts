// Keeps the state of a view in its history entry, so that Back restores the view as it was left.
import { useEffect, useState } from "preact/hooks";

const remember = (name: string, value: unknown) => history.replaceState({ ...history.state, [name]: value }, "");

/** Like useState. The name must be unique within a view. */
export function useRemembered<T>(name: string, initial: T): [T, (value: T) => void] {
  const [value, setValue] = useState<T>(history.state?.[name] ?? initial);
  // A link within the view, such as another time range, starts an entry without the value.
  useEffect(() => {
    if (JSON.stringify(history.state?.[name] ?? initial) !== JSON.stringify(value)) remember(name, value);
  });
  return [value, setValue];
}

// The browser restores a position only once, when the view has not loaded its data yet.
history.scrollRestoration = "manual";

let restoring: AbortController | undefined;

for (const type of ["scrollend", "click"]) addEventListener(type, () => restoring || remember("scrollY", scrollY), { capture: true });

/** Scrolls to where the view was left, as soon as it is long enough, unless the user acts first. A new view starts at the top. */
export function restorePosition() {
  restoring?.abort();
  const wanted: number = history.state?.scrollY ?? 0;
  const own = new AbortController();
  const scroll = () => {
    scrollTo(0, wanted);
    if (Math.abs(scrollY - wanted) < 1) own.abort();
  };
  const observer = new ResizeObserver(scroll);
  restoring = own;
  own.signal.addEventListener("abort", () => {
    observer.disconnect();
    restoring = undefined;
  });
  for (const type of ["wheel", "pointerdown", "keydown"]) addEventListener(type, () => own.abort(), { signal: own.signal });
  observer.observe(document.body);
  scroll();
}
