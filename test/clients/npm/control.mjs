// The Go tests own the servers, the network proxies and the keys. Test cases control them over HTTP.

import { control } from '#environment';

// controlRequest sends a command to the Go tests.
export async function controlRequest(what, fields = {}) {
  const resp = await fetch(`${control}/${what}`, { method: 'POST', body: JSON.stringify(fields) });
  const text = await resp.text();
  if (!resp.ok) throw new Error(`${what} ${JSON.stringify(fields)}: ${text}`);
  return JSON.parse(text);
}
