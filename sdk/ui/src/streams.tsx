// The messages that an assistant, an agent or a bot is still writing, and the tools that an assistant calls.

import type { KithError, Stream } from '@kith/sdk';
import { useKith, useStreams, type StreamsState } from '@kith/sdk/react';
import { visibleArguments } from '@kith/sdk/tool-calls';
import type { ToolCall } from '@kith/sdk/types';
import { useState, type ReactNode } from 'react';
import { StyleSheet, View } from 'react-native';
import { UserAvatar } from './avatar.js';
import { useSettings } from './context.js';
import { Label, styles as common, TextButton } from './controls.js';
import { useAuthorName } from './format.js';
import { FormattedText, monospace, type OpenLink } from './formatted-text.js';
import { avatarSize, styles as row } from './message-row.js';

interface StreamsProps {
  chatId: number;
  showsAuthors: boolean;
  onOpenLink: OpenLink;
}

/** Streams shows a timeline's streams. Only this component renders when their text grows. */
export function Streams(props: StreamsProps): ReactNode {
  const { streams, ...actions } = useStreams(props.chatId);
  return streams.map((stream) => <StreamRow key={stream.id} stream={stream} {...props} {...actions} />);
}

type RowProps = StreamsProps & Omit<StreamsState, 'streams'> & { stream: Stream };

function StreamRow({ chatId, stream, showsAuthors, onOpenLink, stopStream, confirmToolCall }: RowProps): ReactNode {
  const { id, author, text, entities, toolCalls } = stream;
  const { theme, strings } = useSettings();
  const isAsker = stream.asker === useKith().userId;
  const name = useAuthorName({ sender: author });
  const [error, setError] = useState<KithError>();
  const run = (request: Promise<unknown>) => request.then(() => setError(undefined), setError);
  return (
    <View style={[row.firstRow, row.line]}>
      {showsAuthors && (
        <View style={row.avatar}>
          {author !== '' && <UserAvatar userId={author} chatId={chatId} size={avatarSize} />}
        </View>
      )}
      <View style={[row.bubble, row.otherTail, { backgroundColor: theme.fill, borderRadius: theme.radius }]}>
        {showsAuthors && name !== '' && (
          <Label small numberOfLines={1} color={theme.accentText} style={common.bold}>
            {name}
          </Label>
        )}
        {text !== '' && <FormattedText value={{ text, entities: [...entities] }} onOpenLink={onOpenLink} />}
        {text === '' && !toolCalls.length && <Label color={theme.secondaryText}>{strings.thinking}</Label>}
        {toolCalls.map((call) => (
          <ToolCallRow
            key={call.number}
            call={call}
            onDecide={isAsker ? (allow) => run(confirmToolCall(id, call.number!, allow)) : undefined}
          />
        ))}
        {error && (
          <Label small role="alert" color={theme.danger}>
            {strings.error(error)}
          </Label>
        )}
        <View style={styles.actions}>
          {stream.writer !== 'bot' && <Label small>{strings.generated}</Label>}
          {stream.canStop && <TextButton label={strings.stop} onPress={() => run(stopStream(id))} />}
        </View>
      </View>
    </View>
  );
}

/** ToolCallRow asks for a decision if it has `onDecide`. The server ignores a repeated one. */
function ToolCallRow({ call, onDecide }: { call: ToolCall; onDecide?(allow: boolean): void }): ReactNode {
  const { theme, strings } = useSettings();
  const { recipient = '', state = '' } = call;
  return (
    <View style={[styles.call, { backgroundColor: theme.background }]}>
      <Label style={common.bold}>{call.title || call.tool}</Label>
      <Label small>{[recipient, strings.toolStates[state]].filter(Boolean).join(' · ')}</Label>
      {state === 'WAITING' && onDecide && (
        <>
          <Label small selectable color={theme.text} style={monospace}>
            {visibleArguments(call)}
          </Label>
          <Label small aria-live="polite">
            {strings.toolReceives(recipient)}
          </Label>
          <View style={styles.actions}>
            <TextButton label={strings.decline} onPress={() => onDecide(false)} />
            <TextButton label={strings.allow} onPress={() => onDecide(true)} />
          </View>
        </>
      )}
    </View>
  );
}

const styles = StyleSheet.create({
  call: { gap: 4, marginVertical: 3, padding: 10, borderRadius: 10 },
  actions: { flexDirection: 'row', alignItems: 'center', justifyContent: 'flex-end', flexWrap: 'wrap' },
});
