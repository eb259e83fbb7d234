// The Ask section: the catch-up overview and the assistants. If the server has no assistants, only the
// overview is shown.

import { directWith, mayMessage } from '../../store/directs.ts';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { route, toAsk } from '../../route.ts';
import { isAssistant } from '../../store/dialog.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { assistants } from '../../store/assistants.ts';
import { askOverviews } from '../../slots/catch-up.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

const overview = 'overview';

export function AskSection() {
  const who = route.value.at === 'ask' ? route.value.who : '';
  const talks = isAssistant(who);
  const offered = assistants().filter((a) => mayMessage(a.user_id!));
  const listed = offered.length > 0;
  return (
    <>
      {listed && (
        <section class="side" aria-label={t.ask}>
          <header class="bar">
            <h1 class="grow">{t.ask}</h1>
          </header>
          <ul class="dialogs scroll" {...rovingTabIndex}>
            <li>
              <a href={toAsk(overview)} aria-current={talks ? undefined : 'page'} data-item tabIndex={-1}>
                <span class="avatar group overview">
                  <Icon name="clock" />
                </span>
                <span class="two-line">
                  <span>
                    <b class="name truncate">{strings.overview}</b>
                  </span>
                  <span>
                    <span class="subtitle truncate">{labels.highlights}</span>
                  </span>
                </span>
              </a>
            </li>
            <li class="list-heading">{strings.assistants}</li>
            {offered.map((a) => (
              <Row
                key={a.user_id}
                id={a.user_id!}
                name={a.name ?? ''}
                description={a.about || a.model}
                here={who === a.user_id}
              />
            ))}
          </ul>
        </section>
      )}
      {talks ? (
        <Lazy key={who} load={() => import('./chat.tsx')} name="AssistantChat" props={{ id: who, up: toAsk() }} />
      ) : (
        <section class="main-pane" aria-label={strings.overview}>
          <header class="bar">
            <a class="icon up" href={listed ? toAsk() : '#/'} aria-label={t.back}>
              <Icon name="back" />
            </a>
            <h1 class="headline">{listed ? strings.overview : labels.highlights}</h1>
          </header>
          <div class="scroll">{askOverviews.first()}</div>
        </section>
      )}
    </>
  );
}

function Row({ id, name, description, here }: { id: string; name: string; description?: string; here: boolean }) {
  const unread = directWith(id)?.state?.unread ?? 0;
  return (
    <li>
      <a href={toAsk(id)} aria-current={here ? 'page' : undefined} data-item tabIndex={-1}>
        <PersonAvatar id={id} />
        <span class="two-line">
          <span>
            <b class="name truncate" dir="auto">
              {name}
            </b>
          </span>
          <span>
            <span class="subtitle truncate" dir="auto">
              {description}
            </span>
            {unread > 0 && (
              <span class="badge">
                {formatNumber(unread)}
                <span class="sr"> {t.unreadWord}</span>
              </span>
            )}
          </span>
        </span>
      </a>
    </li>
  );
}
