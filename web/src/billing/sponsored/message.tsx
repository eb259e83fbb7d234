// The ad below the last post of a public channel, and its "Why this ad" sheet.

import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { connected } from '../../api/socket.ts';
import type { RecordSponsoredRequestAction, SponsoredMessage } from '@kith/sdk/types';
import { hostOf } from '@kith/sdk/rich-text/spans';
import { premium } from '../../store/premium.ts';
import { toSettings } from '../../route.ts';
import { lastError } from '../../store/outbox.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import './sponsored.css';
import { strings } from './strings.ts';

const cacheMillis = 5 * 60_000;

/** The latest result of Sponsored.Get, by conversation. */
const cache = signal<ReadonlyMap<number, { ad?: SponsoredMessage; at: number }>>(new Map());

interface Props {
  conversation: number;
  ad: SponsoredMessage;
}

async function fetchAd(conversation_id: number) {
  if (Date.now() - (cache.value.get(conversation_id)?.at ?? 0) < cacheMillis) return;
  const { message } = await httpCall('Sponsored.Get', { conversation_id });
  cache.value = new Map(cache.value).set(conversation_id, { ad: message, at: Date.now() });
}

const record = ({ conversation, ad }: Props, action: RecordSponsoredRequestAction) =>
  httpCall('Sponsored.Record', { conversation_id: conversation, campaign_id: ad.campaign_id, action });

/** Fetching and counting ads is best effort. */
const ignoreError = () => {};

export function SponsoredSlot({ conversation }: { conversation: number }) {
  const { active } = premium.value;
  useEffect(() => {
    if (connected.value && !active) fetchAd(conversation).catch(ignoreError);
  }, [conversation, connected.value, active]);
  const ad = cache.value.get(conversation)?.ad;
  return ad && !active ? <Ad conversation={conversation} ad={ad} /> : null;
}

function Ad(props: Props) {
  const { ad } = props;
  const box = useRef<HTMLLIElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => {
        if (!entries.some((entry) => entry.isIntersecting)) return;
        observer.disconnect();
        record(props, 'VIEW').catch(ignoreError);
      },
      { threshold: 0.5 },
    );
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, [ad]);
  return (
    <li class="sponsored" ref={box}>
      <header class="small">
        <span class="chip">{strings.sponsored}</span>
        <button class="value" aria-haspopup="dialog" onClick={() => openSheet(() => <WhyThisAd {...props} />)}>
          {strings.why}
        </button>
      </header>
      <b dir="auto">{ad.advertiser}</b>
      <p dir="auto">{ad.text}</p>
      <a
        class="button"
        href={ad.url}
        target="_blank"
        rel="sponsored noopener noreferrer"
        onClick={() => void record(props, 'CLICK').catch(ignoreError)}
      >
        <span class="truncate">{hostOf(ad.url!)}</span>
      </a>
    </li>
  );
}

function WhyThisAd(props: Props) {
  const { advertiser = '', reasons = [], campaign_id } = props.ad;
  const hide = async (action: 'HIDE' | 'REPORT') => {
    closeSheet();
    try {
      await record(props, action);
      cache.value = new Map([...cache.value].filter(([, { ad }]) => ad?.campaign_id !== campaign_id));
      if (action === 'REPORT') lastError.value = strings.reported;
    } catch (error) {
      lastError.value = (error as Error).message;
    }
  };
  return (
    <Sheet title={strings.why}>
      <div class="form scroll">
        <p>{strings.placedBy(advertiser)}</p>
        {reasons.map((reason) => (
          <p key={reason}>{strings.reasons[reason]}</p>
        ))}
        <p class="small soft">{strings.privacy}</p>
        {premium.value.enabled && (
          <a class="button main" href={toSettings('premium')} onClick={closeSheet}>
            {strings.removeAds}
          </a>
        )}
        <footer class="form-actions">
          <button class="button" onClick={() => hide('REPORT')}>
            {strings.report}
          </button>
          <button class="button" onClick={() => hide('HIDE')}>
            {strings.hide}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
