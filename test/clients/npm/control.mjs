// The Go tests have the servers, the links and the keys. Cases use them over HTTP.

import { control } from '#environment';

// order sends an order to the Go tests.
export async function controlRequest(what, fields = {}) {
  const resp = await fetch(`${control}/${what}`, { method: 'POST', body: JSON.stringify(fields) });
  const text = await resp.text();
  if (!resp.ok) throw new Error(`${what} ${JSON.stringify(fields)}: ${text}`);
  return JSON.parse(text);
}
