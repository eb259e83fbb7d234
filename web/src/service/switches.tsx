// The user's choices about service messages.

import { consentSetting } from '../store/consent-setting.ts';
import { strings as legal } from '../legal/strings.ts';
import { userResource } from '../store/resource.ts';
import { RowLabel, Switch } from '../ui/rows.tsx';
import { strings } from './strings.ts';

const surveys = userResource<boolean | undefined>({
  key: 'surveys',
  first: undefined,
  after: (on, { method, request }) => (method === 'ServiceMessages.SetSettings' ? !request.surveys_off : on),
  events: ['ServiceSettingsChanged'],
  ask: async (call) => !(await call('ServiceMessages.GetSettings', {})).surveys_off,
});

const setSurveys = (on: boolean) =>
  void surveys.does('ServiceMessages.SetSettings', { surveys_off: !on }).catch(() => {}); // The outbox reports the error.

export function ServiceSwitches() {
  const marketing = consentSetting('marketing');
  const { name, says } = legal.purposes.marketing!;
  return (
    <>
      <Switch name={strings.surveys} hint={strings.surveysHint} on={surveys.value} set={setSurveys} />
      {marketing.on !== undefined && <Switch name={name} hint={says} {...marketing} />}
      <li>
        <RowLabel name={strings.securityNotices} hint={strings.securityHint} />
      </li>
    </>
  );
}
