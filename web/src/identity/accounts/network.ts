import { t } from '../../i18n/index.ts';

/** networkLabel describes the network that a device reported, such as "Mobile data · Vodafone". */
export function networkLabel({ network_type = '', carrier }: { network_type?: string; carrier?: string }) {
  const name = new Map(Object.entries(t.networkTypes)).get(network_type) ?? network_type;
  return [name, carrier].filter(Boolean).join(' · ');
}
