import type { ComponentChildren } from "preact";
import { useRemembered } from "./history";
import { sortedBy } from "./sorting";
import { number } from "./words";

const rowsAtOnce = 100;

type Columns<T> = Record<string, (row: T) => ComponentChildren>;

interface Props<T> {
  label: string;
  rows: T[];
  columns: Columns<T>;
  /** What to sort a column by, instead of its text. */
  keys?: Columns<T>;
  empty?: string;
  /** The columns that are aligned to the right. */
  numeric?: string[];
  /** The columns that a narrow screen shows. Without this, each row becomes a block there, with the column names. */
  onPhone?: string[];
}

export function Table<T>(p: Props<T>) {
  const [most, setMost] = useRemembered(`rows of ${p.label}`, rowsAtOnce);
  const [order, setOrder] = useRemembered<{ by: string; descending: boolean } | undefined>(`order of ${p.label}`, undefined);
  const columns = Object.entries(p.columns);
  const key = order && (p.keys?.[order.by] ?? p.columns[order.by]);
  const rows = key ? sortedBy(p.rows, key, order.descending) : p.rows;
  const cycle = (by: string) => setOrder(order?.by === by && order.descending ? undefined : { by, descending: order?.by === by });
  const classOf = (name: string) =>
    [p.numeric?.includes(name) && "numeric", p.onPhone && !p.onPhone.includes(name) && "wide"].filter(Boolean).join(" ") || undefined;
  if (!p.rows.length) return <p class="dim">{p.empty ?? "None."}</p>;
  return (
    <>
      <table aria-label={p.label} class={p.onPhone ? undefined : "blocks"}>
        <thead>
          <tr>
            {columns.map(([name]) => (
              <th
                key={name}
                class={classOf(name)}
                scope="col"
                aria-sort={order?.by !== name ? undefined : order.descending ? "descending" : "ascending"}
              >
                {rows.length > 1 ? (
                  <button type="button" aria-label={`Sort by ${name}`} onClick={() => cycle(name)}>
                    {name}
                  </button>
                ) : (
                  name
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, most).map((row, i) => (
            <tr key={i}>
              {columns.map(([name, cell]) => (
                <td key={name} class={classOf(name)} data-column={name}>
                  <div>{cell(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {p.rows.length > most && (
        <button type="button" onClick={() => setMost(2 * most)}>
          Show more ({number(p.rows.length - most)} remaining)
        </button>
      )}
    </>
  );
}
