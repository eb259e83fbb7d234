// Finds the services that receive what an AI model reads and writes, so that a consent can name them.

import { httpCall } from '../api/http.ts';
import { language } from '../i18n/index.ts';
import { useQuery } from './queries.ts';

/** These are the IDs of the reviewers in the server's register of processors. */
const reviewerIds = ['review_moderation', 'review_webhook'];

/** useReviewers returns the reviewers' names. It returns '' if there are none, and undefined until that is known. */
export const useReviewers = (): string | undefined => useProcessorNames((id) => reviewerIds.includes(id));

/** useToolServers is like useReviewers, for the MCP servers whose tools assistants can call. */
export const useToolServers = (): string | undefined => useProcessorNames((id) => id.startsWith('mcp_'));

function useProcessorNames(matches: (id: string) => boolean): string | undefined {
  const [names] = useQuery(
    async () => {
      const { processors = [] } = await httpCall('Processors.List', { language: language.value });
      return [...new Set(processors.filter((p) => matches(p.id!)).map((p) => p.name))].join(', ');
    },
    () => false,
  );
  return names.value ?? undefined;
}
