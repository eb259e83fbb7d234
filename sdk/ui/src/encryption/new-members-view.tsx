import { useUser } from '@kith/sdk/react';
import { View } from 'react-native';
import { useSettings } from '../context.js';
import { Label, styles as common } from '../controls.js';
import { useAuthorName } from '../format.js';
import { Page, PrimaryButton, type PageProps } from './page.js';
import { useChatState, useCommand, useEncryption } from './state.js';

export interface NewMembersViewProps extends PageProps {
  chatId: number;
}

/** NewMembersView lists the users who have gained access to an encrypted group, until the user acknowledges them. */
export function NewMembersView({ chatId, onBack, onDone }: NewMembersViewProps) {
  const { strings } = useSettings();
  const encryption = useEncryption();
  const { members = [], newMembers = [] } = useChatState(chatId) ?? {};
  const { run, isBusy, error } = useCommand();
  const acknowledge = () => run(() => encryption.acknowledgeMembers(chatId, newMembers).then(onDone));
  const actions = <PrimaryButton label={strings.acknowledge} disabled={isBusy} onPress={acknowledge} />;
  return (
    <Page title={strings.newMembers} onBack={onBack} error={error} actions={actions}>
      <Label>{newMembers.length ? strings.newMembersDescription : strings.noNewMembers}</Label>
      {newMembers.map((id) => (
        <Member key={id} userId={id} hasLeft={!members.includes(id)} />
      ))}
    </Page>
  );
}

/** Member also shows the username or ID, because the server chooses the name. */
function Member({ userId, hasLeft }: { userId: string; hasLeft: boolean }) {
  const { strings } = useSettings();
  const name = useAuthorName({ sender: userId });
  const { username } = useUser(userId);
  const details = [username ? `@${username}` : name !== userId && userId, hasLeft && strings.noLongerMember];
  return (
    <View>
      <Label style={common.bold}>{name}</Label>
      <Label small>{details.filter(Boolean).join(' · ')}</Label>
    </View>
  );
}
