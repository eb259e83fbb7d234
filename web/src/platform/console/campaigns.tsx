// The pages that list and show ad campaigns.

import { useSignal } from '@preact/signals';
import { en } from '../../billing/sponsored/i18n/en.ts';
import { formatMoneyIn } from '../../i18n/currency.ts';
import { tenant, useEndpoint } from './api.ts';
import { AudienceDialog, CampaignDialog } from './campaign-dialogs.tsx';
import { Card, confirmation, Page, PropertyList, runAction, Table } from './components.tsx';

// These types mirror actors/feature/billing/sponsored/campaigns.proto.
interface CampaignItem {
  id: number;
  status: string;
  prepaid?: boolean;
  buyer_id?: string;
  budget?: number;
  spent?: number;
  currency?: string;
  campaign: {
    advertiser: string;
    text: string;
    url: string;
    starts_at?: number;
    ends_at: number;
    topics?: string[];
    language?: string;
    languages?: string[];
    locations?: string[];
    excluded_locations?: string[];
    by_interest?: boolean;
    audience_only?: boolean;
  };
}
interface ListCampaignsResponse {
  items?: CampaignItem[];
  min_subscribers?: number;
  targeting?: boolean;
}
interface CampaignStatsResponse {
  days?: { date: string; counts?: { views?: number; clicks?: number; reports?: number } }[];
  min_count: number;
}

const statuses: Record<string, string> = {
  RUNNING: 'Running',
  SCHEDULED: 'Scheduled',
  PAUSED: 'Paused',
  ENDED: 'Ended',
  AUDIENCE_TOO_SMALL: 'Audience too small',
  DISABLED: 'Disabled by policy',
  IN_REVIEW: 'In review',
  SPENT: 'Budget spent',
  BUYER_SUSPENDED: 'Paused while its buyer is suspended',
};

const Status = ({ status }: CampaignItem) => (
  <span class={status === 'RUNNING' ? 'chip good' : 'chip'}>{statuses[status]}</span>
);
const formatDay = (at: number) => new Date(at).toISOString().slice(0, 10);
const useCampaigns = () => useEndpoint<ListCampaignsResponse>('campaigns', { tenant: tenant.value });

export function Campaigns() {
  const [query, creating] = [useCampaigns(), useSignal(false)];
  const { min_subscribers, targeting } = query.answer ?? {};
  const showDialog = (open: boolean) => () => {
    creating.value = open;
    query.again();
  };
  const summary = min_subscribers
    ? `Ads appear in public channels with at least ${min_subscribers.toLocaleString()} subscribers.`
    : 'Sponsored messages are off. To turn them on, set policy.sponsored_messages.';
  return (
    <Page
      title="Campaigns"
      description={query.answer && summary}
      tools={
        min_subscribers && (
          <button class="button little main" onClick={showDialog(true)}>
            New campaign
          </button>
        )
      }
      query={query}
    >
      {({ items = [] }) => (
        <>
          <Card>
            <Table
              of="Campaigns"
              rows={items}
              none={['megaphone', 'No campaigns yet.']}
              columns={[
                ['Advertiser', (item) => <a href={`#/campaigns/${item.id}`}>{item.campaign.advertiser}</a>],
                ['Status', (item) => <Status {...item} />],
                ['Text', (item) => item.campaign.text, 'long'],
                ['Last day', (item) => formatDay(item.campaign.ends_at - 1), 'num'],
              ]}
            />
          </Card>
          {creating.value && <CampaignDialog targeting={targeting} close={showDialog(false)} />}
        </>
      )}
    </Page>
  );
}

export function Campaign({ id }: { id: string }) {
  const list = useCampaigns();
  const stats = useEndpoint<CampaignStatsResponse>('campaigns/stats', { tenant: tenant.value, id: Number(id) });
  const item = list.answer?.items?.find((one) => one.id === Number(id));
  const formatCount = (n?: number) => n?.toLocaleString() ?? `Under ${stats.answer?.min_count}`;
  return (
    <Page title={item?.campaign.advertiser ?? 'Campaign'} description={item?.campaign.text} query={stats}>
      {({ days = [] }) => (
        <>
          {item && <Details item={item} />}
          {item && <Actions item={item} reload={list.again} />}
          <Card title="Daily counts">
            <Table
              of="Daily counts"
              rows={days.toReversed()}
              none={['activity', 'No views yet.']}
              columns={[
                ['Day (UTC)', (day) => day.date],
                ['Views', (day) => formatCount(day.counts?.views), 'num'],
                ['Clicks', (day) => formatCount(day.counts?.clicks), 'num'],
                ['Reports', (day) => day.counts?.reports ?? 0, 'num'],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}

function Details({ item }: { item: CampaignItem }) {
  const c = item.campaign;
  return (
    <PropertyList
      all={{
        Status: <Status {...item} />,
        ...(item.currency && {
          Buyer: item.buyer_id,
          Budget: formatMoneyIn('en', item.budget ?? 0, item.currency),
          Spent: formatMoneyIn('en', item.spent ?? 0, item.currency),
        }),
        Link: c.url,
        ...(c.starts_at && { 'First day': formatDay(c.starts_at) }),
        'Last day': formatDay(c.ends_at - 1),
        [c.by_interest ? 'Topics and interests' : 'Topics']:
          c.topics?.map((topic) => en.topics[topic]).join(', ') ?? 'Any',
        Language: c.language ?? c.languages?.join(', ') ?? 'Any',
        ...(c.locations && { 'Only in': c.locations.join('; ') }),
        ...(c.excluded_locations && { 'Never in': c.excluded_locations.join('; ') }),
      }}
    />
  );
}

function refundNote({ budget = 0, spent = 0, currency }: CampaignItem) {
  if (!currency) return ' Its advertiser gets the unspent budget back.';
  if (spent === budget) return ' Its budget is spent, so nothing is refunded.';
  return ` Its advertiser gets the unspent ${formatMoneyIn('en', budget - spent, currency)} back.`;
}

function Actions({ item, reload }: { item: CampaignItem; reload: () => void }) {
  const uploading = useSignal(false);
  const [target, paused] = [{ tenant: tenant.value, id: item.id }, item.status === 'PAUSED'];
  const showDialog = (open: boolean) => () => {
    uploading.value = open;
    reload();
  };
  const pausedNote = item.prepaid ? 'Paused. After 30 days, it ends and its unspent budget is refunded.' : 'Paused.';
  const togglePause = () =>
    runAction('campaigns/pause', { ...target, paused: !paused }, paused ? 'Resumed.' : pausedNote).then(reload);
  const confirmDelete = () => {
    confirmation.value = {
      title: 'Delete this campaign?',
      description: `Its daily counts are deleted too.${item.prepaid ? refundNote(item) : ''}`,
      button: 'Delete',
      perform: () => runAction('campaigns/delete', target, 'Deleted.').then(() => location.assign('#/campaigns')),
    };
  };
  return (
    <div class="action-group">
      {item.status !== 'ENDED' && (
        <button class="button" onClick={togglePause}>
          {paused ? 'Resume' : 'Pause'}
        </button>
      )}
      {item.campaign.audience_only && !item.prepaid && (
        <button class="button" onClick={showDialog(true)}>
          Upload audience
        </button>
      )}
      <button class="button bad" onClick={confirmDelete}>
        Delete
      </button>
      {uploading.value && <AudienceDialog id={item.id} close={showDialog(false)} />}
    </div>
  );
}
