// The portal's route, requests and shared state.

import { computed, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import type { Method, Reply, Request } from '../../api/socket.ts';
import type { AppItem, AppPlan, AppUsageResponse } from '@kith/sdk/types';
import { cachedFormatter } from '../../i18n/index.ts';
import { route } from '../../route.ts';
import { useQuery } from '../../store/queries.ts';
import { usePolling } from '../../store/query.ts';

/** path holds the segments of the URL fragment, such as ['apps', 'shop', 'keys']. */
export const path = computed(() => route.value && location.hash.split('/').slice(1));

export const toApp = ({ app }: AppItem, page = 'start') => `#/apps/${app}/${page}`;

export const restUrl = ({ org, app }: AppItem) => `${location.origin}/${org}/${app}`;

export const planTitle = (app: AppItem, plans: AppPlan[]) => plans.find((p) => p.name === app.plan)?.title ?? app.plan;

/** secrets maps client IDs to the client secrets that this page has seen. They are kept only in memory. */
export const secrets = signal<Record<string, string | undefined>>({});

export function rememberSecret({ client_id }: AppItem, secret?: string) {
  secrets.value = { ...secrets.value, [client_id!]: secret };
}

/** AppPageProps are the props of each page of an app. */
export interface AppPageProps {
  app: AppItem;
  plans: AppPlan[];
  usage: Query<AppUsageResponse>;
}

export const formatLongDate = (at = 0) => cachedFormatter(at, 'long date', { dateStyle: 'long' });

const mountedQueries = new Set<() => Promise<void>>();

export const refetchAll = () => Promise.all([...mountedQueries].map((refetch) => refetch()));

/** commandTimeout (ms) exceeds the server's wait for the payment provider. */
const commandTimeout = 25_000;

/** command calls a method, and then refetches everything on screen. */
export const command = <M extends Method>(method: M, request: Request<M>) =>
  httpCall(method, request, commandTimeout).finally(refetchAll);

/** A Query is the latest result of a request. After a failure, `data` keeps the last response. */
export interface Query<T> {
  data?: T;
  error?: string;
}

/** useMethod keeps a method's response up to date. Apps have no events, so it polls. */
export function useMethod<M extends Method>(method: M, request: Request<M>): Query<Reply<M>> {
  const key = JSON.stringify([method, request]);
  const [data, refetch, error] = useQuery(() => httpCall(method, request), undefined, { key, keepsData: true });
  usePolling(refetch);
  useEffect(() => {
    mountedQueries.add(refetch);
    return () => void mountedQueries.delete(refetch);
  }, [refetch]);
  return { data: data.value ?? undefined, error: error.value?.message };
}
