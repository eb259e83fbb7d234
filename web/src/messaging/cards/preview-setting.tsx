// The privacy switch for link previews.

import { useEffect } from 'preact/hooks';
import type { PreviewSettingsResponse } from '@kith/sdk/types';
import { userResource } from '../../store/resource.ts';
import { Switch } from '../../ui/rows.tsx';
import { strings } from './strings.ts';

const settings = userResource<PreviewSettingsResponse>({
  key: 'previews',
  initial: {},
  fetcher: (call) => call('Previews.Settings', {}),
  apply: (old, { method, request }) => (method === 'Previews.SetEnabled' ? { ...old, enabled: request.enabled } : old),
  events: [],
});

export function PreviewSetting() {
  useEffect(settings.refresh, []); // Another device may have changed it.
  if (!settings.value.available) return null;
  return (
    <Switch
      name={strings.linkPreviews}
      hint={strings.linkPreviewsHint}
      on={Boolean(settings.value.enabled)}
      set={(enabled) => void settings.mutate('Previews.SetEnabled', { enabled }).catch(() => {})}
    />
  );
}
