// Syntax highlighting. This module loads with the first code block that names its language.

import { common, createLowlight } from 'lowlight';
import type { ComponentChildren } from 'preact';
import './syntax.css';

const lowlight = createLowlight(common);

/** Longer code is not highlighted, because some grammars take quadratic time. In UTF-16 code units. */
const maxLength = 10_000;

type SyntaxNode = ReturnType<typeof lowlight.highlight>['children'][number];

function render(node: SyntaxNode): ComponentChildren {
  if (node.type === 'text') return node.value;
  if (node.type !== 'element') return null;
  return <span class={(node.properties.className as string[]).join(' ')}>{node.children.map(render)}</span>;
}

/** highlight returns `code` with colors, or undefined if its language is unknown. */
export function highlight(code: string, language: string): ComponentChildren {
  if (code.length > maxLength || !lowlight.registered(language)) return undefined;
  return lowlight.highlight(language, code).children.map(render);
}
