import { spansOf, type Span } from '@kith/sdk/rich-text/spans';
import type { Text as RichText } from '@kith/sdk/types';
import { useMemo, useState, type ReactNode } from 'react';
import { Platform, Text, type TextStyle } from 'react-native';
import { useSettings } from './context.js';
import { Label } from './controls.js';
import type { Theme } from './theme.js';

/** OpenLink receives a link's URL, and the text that is shown for it. */
export type OpenLink = (url: string, text: string) => void;

export const monospace = { fontFamily: Platform.select({ ios: 'Menlo', default: 'monospace' }) };

function styleOf(type: string, theme: Theme): TextStyle | undefined {
  const mention = { color: theme.accentText, fontWeight: '600' } as const;
  const byType: Record<string, TextStyle> = {
    bold: { fontWeight: '700' },
    italic: { fontStyle: 'italic' },
    underline: { textDecorationLine: 'underline' },
    strike: { textDecorationLine: 'line-through' },
    code: monospace,
    pre: monospace,
    quote: { color: theme.secondaryText, fontStyle: 'italic' },
    link: { color: theme.accentText, textDecorationLine: 'underline' },
    mention,
    mention_all: mention,
    username: mention,
  };
  return byType[type];
}

/** FormattedText renders a text with its entities and detected links. An unknown entity shows as plain text. */
export function FormattedText({ value, onOpenLink }: { value: RichText; onOpenLink: OpenLink }) {
  const { theme } = useSettings();
  const { text = '', entities } = value;
  const spans = useMemo(() => spansOf({ text, entities }), [text, entities]);

  function renderRange(parts: Span[], from: number, to: number): ReactNode[] {
    let position = from;
    const nodes = parts.flatMap((span) => {
      const before = text.slice(position, span.from);
      position = span.to;
      return [before, renderSpan(span)];
    });
    return [...nodes, text.slice(position, to)];
  }

  function renderSpan({ type, from, to, value: url = '', parts }: Span) {
    const children = renderRange(parts, from, to);
    if (type === 'spoiler')
      return (
        <Spoiler key={from} length={to - from}>
          {children}
        </Spoiler>
      );
    const link = type === 'link' && { role: 'link' as const, onPress: () => onOpenLink(url, text.slice(from, to)) };
    return (
      <Text key={from} style={styleOf(type, theme)} {...link}>
        {children}
      </Text>
    );
  }

  return <Label>{renderRange(spans, 0, text.length)}</Label>;
}

/** The hidden text is not rendered at all, so that screen readers cannot reveal it. */
function Spoiler({ length, children }: { length: number; children: ReactNode }) {
  const { strings } = useSettings();
  const [isShown, setShown] = useState(false);
  if (isShown) return <Text>{children}</Text>;
  return (
    <Text role="link" aria-label={strings.showSpoiler} onPress={() => setShown(true)}>
      {'░'.repeat(length)}
    </Text>
  );
}
