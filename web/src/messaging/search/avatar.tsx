// A tribe's avatar in search results. Results omit the cover image, so it is fetched separately.

import { call } from '../../api/socket.ts';
import { useFile } from '../files/fetch.ts';
import { Avatar } from '../../ui/avatar.tsx';
import { useQuery } from '../../store/queries.ts';

export function TribeResultAvatar({ id: conversation_id, name }: { id: number; name: string }) {
  const [{ value: tribe }] = useQuery(
    () => call('Tribes.Get', { conversation_id }),
    () => false,
    { quiet: true },
  );
  const { url } = useFile(tribe?.cover && { ref: tribe.cover.media?.ref, conversation_id }, 'small');
  return (
    <Avatar id={conversation_id} name={name} shape="tribe">
      {url && <img class="own" src={url} alt="" />}
    </Avatar>
  );
}
