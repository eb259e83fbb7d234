// The user's choices about service messages.

import { consentSetting } from '../../store/consent-setting.ts';
import { strings as legal } from '../../identity/legal/strings.ts';
import { userResource } from '../../store/resource.ts';
import { RowLabel, Rows, Switch } from '../../ui/rows.tsx';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

const surveys = userResource<boolean | undefined>({
  key: 'surveys',
  initial: undefined,
  apply: (on, { method, request }) => (method === 'ServiceMessages.SetSettings' ? !request.surveys_off : on),
  events: ['ServiceSettingsChanged'],
  fetcher: async (call) => !(await call('ServiceMessages.GetSettings', {})).surveys_off,
});

const setSurveys = (on: boolean) =>
  void surveys.mutate('ServiceMessages.SetSettings', { surveys_off: !on }).catch(() => {}); // The outbox reports the error.

export function ServiceSwitches() {
  const marketing = consentSetting('marketing');
  const { name, description } = legal.purposes.marketing!;
  return (
    <>
      <h2>{t.serviceChat}</h2>
      <Rows>
        <Switch name={strings.surveys} hint={strings.surveysHint} on={surveys.value} set={setSurveys} />
        {marketing.on !== undefined && <Switch name={name} hint={description} {...marketing} />}
        <li>
          <RowLabel name={strings.securityNotices} hint={strings.securityHint} />
        </li>
      </Rows>
    </>
  );
}
