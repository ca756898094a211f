import { signal } from "@preact/signals";

/** A boolean preference, persisted in localStorage if the browser allows it. */
function remembered(name: string, otherwise: boolean) {
  const on = signal(otherwise);
  try {
    on.value = (localStorage.getItem(name) ?? String(otherwise)) === "true";
    on.subscribe((value) => (value === otherwise ? localStorage.removeItem(name) : localStorage.setItem(name, String(value))));
  } catch {}
  return on;
}

export const utc = remembered("kraftside.utc", false);
export const dark = remembered("kraftside.dark", matchMedia("(prefers-color-scheme: dark)").matches);

/** Returns the offset of the selected time zone, in minutes. */
export const utcOffset = () => (utc.peek() ? 0 : -new Date().getTimezoneOffset());

const narrow = matchMedia("(width < 40rem)");
export const isPhone = signal(narrow.matches);
narrow.addEventListener("change", () => {
  isPhone.value = narrow.matches;
});
