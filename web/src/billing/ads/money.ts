// What has happened to an ad's money, and what deleting the ad does to it.

import type { AdItem } from '@kith/sdk/types';
import { cachedFormatter } from '../../i18n/index.ts';
import { formatMoney } from '../../i18n/money.ts';
import { strings } from './strings.ts';

export const formatDate = (at: number) => cachedFormatter(at, 'ads', { dateStyle: 'long' });

/** leftOf returns the part of the charge that can still be spent. */
const leftOf = ({ charged = 0, spent = 0, returned = 0, returning = 0 }: AdItem) =>
  Math.max(0, charged - spent - returned - returning);

/** amountsOf returns the label and the amount of each part of a charge. It is empty if nothing was charged. */
export function amountsOf(item: AdItem): [label: string, amount: string][] {
  const { charged = 0, spent = 0, returned = 0, returning = 0, ended } = item;
  if (!charged) return [];
  const rows: [string, number, boolean][] = [
    [strings.charged, charged, true],
    [strings.spent, spent, true],
    [strings.left, leftOf(item), !ended],
    [strings.returning, returning, returning > 0],
    [strings.returned, returned, returned > 0],
  ];
  return rows.filter(([, , shown]) => shown).map(([label, amount]) => [label, formatMoney(amount, item.currency!)]);
}

/** moneyNote explains what happens to the money next, or why nothing was charged. */
export function moneyNote(item: AdItem): string {
  const { status, charged, held, refund_at, hold_expired } = item;
  if (charged && !refund_at) return '';
  if (charged) return (status === 'RUNNING' ? strings.refundAtEnd : strings.refundIfIdle)(formatDate(refund_at!));
  if (held) return (status === 'REJECTED' ? strings.releasing : strings.held)(formatMoney(held, item.currency!));
  if (hold_expired) return status === 'DRAFT' ? `${strings.holdExpired} ${strings.payAgain}` : strings.holdExpired;
  if (status === 'DRAFT') return '';
  return status === 'REJECTED' ? strings.released : strings.notCharged;
}

/** deletionNote says what deleting the ad does to its money. */
export function deletionNote(item: AdItem): string {
  const { charged, held, returning = 0 } = item;
  const money = (amount: number) => formatMoney(amount, item.currency!);
  const refund = leftOf(item) + returning;
  if (charged) return refund ? strings.deleteRefunds(money(refund), money(charged)) : strings.deleteSettled;
  return held ? strings.deleteReleases(money(held)) : strings.notCharged;
}

/** accountDeletionNotes says what deleting the account does to the money of its ads. */
export function accountDeletionNotes(items: AdItem[]): string[] {
  return items
    .filter((item) => item.held || leftOf(item) || item.returning)
    .map((item) => `${strings.adOf(item.ad?.advertiser ?? '')} ${deletionNote(item)}`);
}
