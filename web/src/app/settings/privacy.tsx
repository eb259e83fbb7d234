// The privacy settings page, with one row per rule.

import { session } from '../../api/session.ts';
import { PreviewSetting } from '../../messaging/cards/preview-setting.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows, Switch } from '../../ui/rows.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { formatNumber, language } from '../../i18n/index.ts';
import { isMinor } from '../../store/age.ts';
import { FriendPolicySheet } from '../../users/people/friend-policy.tsx';
import { BlockedUsers } from '../../users/people/blocked.tsx';
import { blocked } from '../../store/blocked.ts';
import { friendPolicy, friendPolicyOf } from '../../users/people/friends.ts';
import { HiddenChats } from '../../users/people/hidden.tsx';
import { ruleSheet } from '../../users/people/rule.tsx';
import {
  asksGender,
  contactActions,
  isRuleOffered,
  ruleFor,
  visibilityActions,
  sharesReadReceipts,
  type RuleAudience,
  type RuleAction,
} from '../../users/people/rules.ts';
import { guardian, Guardian, useWards, Wards } from '../../identity/legal/guardian.tsx';
import { strings as ofRights } from '../../identity/legal/strings.ts';
import { FrequentSetting } from '../../messaging/search/frequent.tsx';
import { nameOf, person } from '../../store/state.ts';
import { strings } from '../../users/people/strings.ts';
import { offers } from '../../store/features.ts';
import { serverUrl } from '../../api/platform.ts';
import { privacySections, thirdPartyRows } from '../../slots/settings.ts';

export { ProfilePreview } from '../../users/people/profile-preview.tsx';

export function Privacy() {
  const wards = useWards();
  return (
    <>
      <p class="soft">{strings.atOnce}</p>
      <h2>{strings.whoCanSee}</h2>
      <Rows>
        {visibilityActions.filter(applies).map((act) => (
          <Rule key={act} act={act} />
        ))}
        <Switch
          name={strings.readReceipts}
          hint={strings.readReceiptsDescription}
          on={sharesReadReceipts.value}
          set={(on) => void sharesReadReceipts.mutate('Receipts.SetSharing', { on }).catch(() => {})}
        />
      </Rows>
      <h2>{strings.whoCanReach}</h2>
      <Rows>
        {contactActions.filter(applies).map((act) => (
          <Rule key={act} act={act} />
        ))}
        {offers('friends') && (
          <LinkRow
            name={strings.befriend}
            hint=""
            value={friendPolicy.value ? strings.ways[friendPolicyOf(friendPolicy.value)].name : ''}
            open={friendPolicy.value && (() => openSheet(FriendPolicySheet))}
          />
        )}
        <LinkRow
          name={strings.blocked}
          hint={strings.blockedWhat}
          value={blocked.value.length ? formatNumber(blocked.value.length) : ''}
          open={() => openSheet(BlockedUsers)}
        />
        <LinkRow name={strings.hiddenChats} hint={strings.hiddenWhat} value="" open={() => openSheet(HiddenChats)} />
        {wards && (
          <LinkRow
            name={strings.allowChild}
            hint={strings.allowChildHint}
            value={wards.length ? formatNumber(wards.length) : ''}
            open={() => openSheet(Wards)}
          />
        )}
        {guardian.value && (
          <LinkRow
            name={ofRights.yourGuardian}
            hint={strings.yourGuardianHint}
            value={nameOf(person(guardian.value))}
            open={() => openSheet(Guardian)}
          />
        )}
      </Rows>
      <FrequentSetting />
      {privacySections.render()}
      <h2>{strings.beyond}</h2>
      <Rows>
        <PreviewSetting />
        {thirdPartyRows.render()}
        <li>
          <a
            href={serverUrl(`/processors?tenant=${session()?.tenant}&language=${language.value}`)}
            target="_blank"
            rel="noopener"
          >
            <RowLabel name={strings.processors} hint={strings.processorsWhat} />
            <span class="value">
              <Icon name="next" small />
            </span>
          </a>
        </li>
      </Rows>
    </>
  );
}

/** applies reports whether the feature that a rule controls is enabled on this server. */
function applies(act: RuleAction) {
  if (!isRuleOffered(act)) return false;
  if (act === 'SEE_GENDER') return asksGender();
  if (act === 'FIND_BY_NAME') return ruleFor(act); // The server omits it if there is no member directory.
  return true;
}

function Rule({ act }: { act: RuleAction }) {
  const rule = ruleFor(act);
  const audience = rule?.audience as RuleAudience | undefined;
  const { name, hint } = strings.acts[act];
  const means =
    audience === 'EVERYBODY'
      ? ''
      : act !== 'SEND_MESSAGE' && act !== 'INVITE'
        ? hint
        : audience === 'NOBODY'
          ? strings.noNewcomers
          : isMinor()
            ? strings.nobodyElse
            : hint;
  return (
    <LinkRow
      name={name}
      hint={rule?.exceptions ? strings.exceptions(rule.exceptions) : means}
      value={audience ? strings.audiences[audience].name : ''}
      open={audience && (() => openSheet(ruleSheet(act)))}
    />
  );
}

interface LinkRowProps {
  name: string;
  hint: string;
  value: string;
  open?: () => void;
}

/** LinkRow is a settings row that opens a sheet. Omit `open` to disable it while the value is loading. */
const LinkRow = ({ name, hint, value, open }: LinkRowProps) => (
  <li>
    <button class="wide" aria-haspopup="dialog" disabled={!open} onClick={open}>
      <RowLabel name={name} hint={hint} />
      <span class="value">
        {value}
        <Icon name="next" small />
      </span>
    </button>
  </li>
);
