// What others learn about the person, and who reaches them: one row for each rule.

import { assistants } from '../assistant/catalog.ts';
import { session } from '../api/session.ts';
import { Icon } from '../ui/icons.tsx';
import { Name, Rows, Switch } from '../ui/rows.tsx';
import { openSheet } from '../ui/sheet.tsx';
import { own } from '../location/state.ts';
import { offered } from '../nearby/state.ts';
import { number } from '../i18n/all.ts';
import { language } from '../i18n/index.ts';
import { purposes } from '../translate/state.ts';
import { isMinor } from './report-age.tsx';
import { Befriending } from './friend-policy.tsx';
import { blocked, Blocked } from './blocked.tsx';
import { way, wayOf } from './friends.ts';
import { HiddenChats } from './hidden.tsx';
import { ruling } from './rule.tsx';
import { reaching, ruleFor, seeing, sharing, type Chosen, type Ruled } from './rules.ts';
import { guardian, Guardian, useWards, Wards } from '../legal/guardian.tsx';
import { say as ofRights } from '../legal/strings.ts';
import { FrequentSetting } from '../search/frequent.tsx';
import { nameOf, person } from '../store/state.ts';
import { say } from './strings.ts';

export { Looks } from './profile-preview.tsx';
export { ruling };

export function Privacy() {
  const wards = useWards();
  return (
    <>
      <p class="soft">{say.atOnce}</p>
      <h2>{say.whoCanSee}</h2>
      <Rows>
        {seeing.filter(applies).map((act) => (
          <Rule key={act} act={act} />
        ))}
        <Switch
          name={say.readReceipts}
          hint={say.readReceiptsSays}
          on={sharing.value}
          set={(on) => void sharing.does('Receipts.SetSharing', { on }).catch(() => {})}
        />
      </Rows>
      <h2>{say.whoCanReach}</h2>
      <Rows>
        {reaching.map((act) => (
          <Rule key={act} act={act} />
        ))}
        <Way
          name={say.befriend}
          hint=""
          value={way.value ? say.ways[wayOf(way.value)].name : ''}
          open={way.value && (() => openSheet(Befriending))}
        />
        <Way
          name={say.blocked}
          hint={say.blockedWhat}
          value={blocked.value.length ? number(blocked.value.length) : ''}
          open={() => openSheet(Blocked)}
        />
        <Way name={say.hiddenChats} hint={say.hiddenWhat} value="" open={() => openSheet(HiddenChats)} />
        {wards && (
          <Way
            name={say.allowChild}
            hint={say.allowChildHint}
            value={wards.length ? number(wards.length) : ''}
            open={() => openSheet(Wards)}
          />
        )}
        {guardian.value && (
          <Way
            name={ofRights.yourGuardian}
            hint={say.yourGuardianHint}
            value={nameOf(person(guardian.value))}
            open={() => openSheet(Guardian)}
          />
        )}
      </Rows>
      <FrequentSetting />
      <h2>{say.beyond}</h2>
      <Rows>
        <li>
          <a href={`/processors?tenant=${session()?.tenant}&language=${language.value}`} target="_blank" rel="noopener">
            <Name name={say.processors} hint={say.processorsWhat} />
            <span class="value">
              <Icon name="next" small />
            </span>
          </a>
        </li>
      </Rows>
    </>
  );
}

/** applies says whether this server has what a rule is about. */
const applies = (act: Ruled) =>
  act === 'SEE_LIVE'
    ? own.value.max_seconds
    : act === 'SHOW_TO_ASSISTANT'
      ? assistants().length || purposes.value.some((p) => p === 'translation' || p === 'transcription')
      : act !== 'SEE_NEARBY' || offered.value;

function Rule({ act }: { act: Ruled }) {
  const rule = ruleFor(act);
  const audience = rule?.audience as Chosen | undefined;
  const { name, hint } = say.acts[act];
  const means =
    audience === 'EVERYBODY'
      ? ''
      : act !== 'SEND_MESSAGE' && act !== 'INVITE'
        ? hint
        : audience === 'NOBODY'
          ? say.noNewcomers
          : isMinor()
            ? say.nobodyElse
            : hint;
  return (
    <Way
      name={name}
      hint={rule?.exceptions ? say.exceptions(rule.exceptions) : means}
      value={audience ? say.audiences[audience].name : ''}
      open={audience && (() => openSheet(ruling(act)))}
    />
  );
}

interface Leads {
  name: string;
  hint: string;
  value: string;
  open?: () => void;
}

/** Way is a row that leads to more. Until the server has said how it is, it leads nowhere. */
const Way = ({ name, hint, value, open }: Leads) => (
  <li>
    <button class="wide" aria-haspopup="dialog" disabled={!open} onClick={open}>
      <Name name={name} hint={hint} />
      <span class="value">
        {value}
        <Icon name="next" small />
      </span>
    </button>
  </li>
);
