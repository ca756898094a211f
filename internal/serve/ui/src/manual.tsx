// The manual that the binary embeds. Markdown becomes elements, never markup, which the content security policy forbids.
import { Lexer, type MarkedToken, type Token } from "marked";
import { type ComponentChildren, h } from "preact";
import { useEffect } from "preact/hooks";
import { href, param } from "./address";
import { useAnswer } from "./live";
import { Title } from "./parts";
import { describeFailure, isOutage, Refusal, refusal } from "./server";

const slug = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");

export const manualHref = (name: string, section?: string) => href("manual", { name, section: section && slug(section) });

export function Manual() {
  const [name, section] = [param("name") ?? "README.md", param("section")];
  const { value, error } = useAnswer(
    [name],
    async () => {
      const response = await fetch(`manual?${new URLSearchParams({ page: name })}`);
      if (!response.ok) throw response.status === 404 ? new Refusal(404, "The manual has no such page") : await refusal(response);
      return Lexer.lex(await response.text());
    },
    "once",
  );
  useEffect(() => {
    if (value && section) document.getElementById(section)?.scrollIntoView();
  }, [value, section]);
  const title = value?.find((token) => token.type === "heading");
  return (
    <>
      <Title text={title && "text" in title ? title.text.replaceAll("`", "") : "Manual"}>
        {name !== "README.md" && <a href={href("manual")}>Contents</a>}
      </Title>
      {error && !isOutage(error) && <p role="alert">{describeFailure(error)}.</p>}
      {value && (
        <article class="card manual">
          {render(
            value.filter((token) => token !== title),
            name,
          )}
        </article>
      )}
    </>
  );
}

/** Returns where a link leads, or undefined for a file that the binary does not embed. */
function targetOf(link: string, page: string): string | undefined {
  if (/^https?:/.test(link)) return link.replace("http://127.0.0.1:9463/#", "#"); // the runbooks link to kraftside ui
  const { pathname, hash } = new URL(link, `file:///docs/${page}`);
  const name = /^\/docs\/((?:runbooks\/)?[^/]+\.md)$/.exec(pathname)?.[1];
  return name && href("manual", { name, section: hash.slice(1) || undefined });
}

function render(tokens: Token[] | undefined, page: string): ComponentChildren {
  return (tokens as MarkedToken[] | undefined)?.map((token, key) => {
    const inner = "tokens" in token && token.tokens ? render(token.tokens, page) : "text" in token && token.text;
    switch (token.type) {
      case "heading":
        return h(`h${token.depth}`, { key, id: slug(token.text.replace(/^<a [^>]*><\/a>/, "")) }, inner);
      case "paragraph":
        return h("p", { key }, inner);
      case "strong":
      case "em":
      case "blockquote":
        return h(token.type, { key }, inner);
      case "codespan":
        return h("code", { key }, inner);
      case "code":
        return h("pre", { key, tabIndex: 0 }, inner);
      case "link": {
        const target = targetOf(token.href, page);
        return target ? h("a", { key, href: target, rel: "noreferrer" }, inner) : inner;
      }
      case "list":
        return h(
          token.ordered ? "ol" : "ul",
          { key },
          token.items.map((item, key) => h("li", { key }, render(item.tokens, page))),
        );
      case "table": {
        const row = (cells: typeof token.header, tag: string, key: number) =>
          h(
            "tr",
            { key },
            cells.map((cell, key) => h(cell.text ? tag : "td", { key }, render(cell.tokens, page))),
          );
        const body = token.rows.map((cells, key) => row(cells, "td", key));
        return h("div", { key, class: "scrolls", tabIndex: 0 }, h("table", {}, h("tbody", {}, row(token.header, "th", -1), body)));
      }
      case "html": {
        const id = /^<a id="([^"]+)"/.exec(token.text)?.[1];
        return id && h("span", { key, id });
      }
      case "image":
        return null;
      default:
        return inner;
    }
  });
}
