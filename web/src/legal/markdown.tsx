import type { ComponentChildren } from 'preact';

/**
 * Markdown renders the subset used by the terms: headings, lists, bold text and links. It never interprets
 * HTML.
 */
export const Markdown = ({ text }: { text: string }) => (
  <div class="marked" dir="auto">
    {text
      .trim()
      .split(/\n\s*\n/)
      .map((part, i) => (
        <Part key={i} text={part} />
      ))}
  </div>
);

function Part({ text }: { text: string }) {
  const [, marks, title = ''] = /^(#+)\s+(.*)/.exec(text) ?? [];
  if (marks) return marks.length === 1 ? <h2>{words(title)}</h2> : <h3>{words(title)}</h3>;
  if (/^[-*] /.test(text))
    return (
      <ul>
        {text.split(/\n[-*] /).map((item, i) => (
          <li key={i}>{words(item.replace(/^[-*] /, ''))}</li>
        ))}
      </ul>
    );
  return <p>{words(text)}</p>;
}

/** words turns **bold** and [links](https://…) into elements. */
function words(text: string): ComponentChildren[] {
  return text
    .replaceAll('\n', ' ')
    .split(/(\*\*.+?\*\*|\[[^\]]+\]\(https?:[^)\s]+\))/)
    .map((part) => {
      const [, bold] = /^\*\*(.+)\*\*$/.exec(part) ?? [];
      const [, name, to] = /^\[([^\]]+)\]\((.+)\)$/.exec(part) ?? [];
      return bold ? (
        <b>{bold}</b>
      ) : name ? (
        <a href={to} target="_blank" rel="noreferrer">
          {name}
        </a>
      ) : (
        part
      );
    });
}
