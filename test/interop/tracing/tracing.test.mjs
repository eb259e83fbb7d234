import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Fixture, shared, until } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';

/** startCollector runs a collector until the test ends. `received` returns its output: one line of OTLP JSON per export. */
async function startCollector(t) {
  const dir = await mkdtemp(join(tmpdir(), 'kith-tracing-'));
  const [config, path] = [join(dir, 'config.json'), join(dir, 'traces.json')];
  const endpoint = `127.${randomInt(1, 250)}.${randomInt(1, 250)}.1:4318`; // A random address keeps the port free.
  await writeFile(
    config,
    JSON.stringify({
      receivers: { otlp: { protocols: { http: { endpoint } } } },
      exporters: { file: { path } },
      service: {
        telemetry: { metrics: { level: 'none' }, logs: { level: 'warn' } },
        pipelines: { traces: { receivers: ['otlp'], exporters: ['file'] } },
      },
    }),
  );
  const collector = spawn(process.env.OTELCOL, [`--config=${config}`], { stdio: 'inherit' });
  const exited = once(collector, 'exit');
  t.after(async () => {
    collector.kill();
    await exited;
    await rm(dir, { recursive: true });
  });
  const url = `http://${endpoint}`;
  await until(true, () => fetch(url).then(Boolean, () => false));
  return { url, received: () => readFile(path, 'utf8') };
}

function spansOf(output) {
  const exports = output.split('\n').slice(0, -1); // The last line can be incomplete.
  return exports
    .flatMap((line) => JSON.parse(line).resourceSpans)
    .flatMap(({ resource, scopeSpans }) => {
      const service = resource.attributes.find((a) => a.key === 'service.name').value.stringValue;
      return scopeSpans.flatMap((scope) => scope.spans).map((span) => ({ ...span, service }));
    });
}

test('a message sent through a gateway makes one trace, without content or IDs', async (t) => {
  const collector = await startCollector(t);
  const settings = [`tracing.endpoint=${collector.url}`, 'tracing.sample_one_in=1'];
  const fixture = new Fixture();
  const text = 'Meet me at the lighthouse';
  let node, secrets;
  try {
    await shared.start({ preferShell: true });
    node = await Server.start(...settings);
    fixture.server = await Server.gateway(node, ...settings);
    const [ann, bob] = [await fixture.person('Annabel'), await fixture.person('Robert')];
    secrets = [text, ann.name, ann.id, bob.name, bob.id, await fixture.direct(ann, bob), 'demo'];
    await Promise.all([ann.opens('Robert'), bob.opens('Annabel')]);
    await ann.writes(text);
    await bob.sees(text);
  } finally {
    await fixture.end().finally(() => Promise.all([node?.stop(), shared.stop()])); // A server exports its last spans when it stops.
  }

  let roots, children;
  await until(true, async () => {
    const spans = spansOf(await collector.received());
    roots = spans.filter((span) => span.name === 'Messages.Send');
    children = spans.filter((span) => span.traceId === roots[0]?.traceId && span !== roots[0]);
    return children.length >= 3;
  });
  assert.deepEqual(
    roots.map((span) => [span.service, span.parentSpanId || null]),
    [['kith-gateway', null]],
  );
  assert.deepEqual(
    children.map((span) => [span.name, span.service, span.parentSpanId]),
    ['mailbox', 'step', 'commit'].map((name) => [name, 'kith', roots[0].spanId]),
  );
  const output = await collector.received();
  for (const secret of secrets) assert.ok(!output.includes(secret), `the traces contain ${secret}`);
  for (const span of spansOf(output)) assert.deepEqual([span.attributes, span.events], [undefined, undefined]);
  for (const { name, service, startTimeUnixNano: start, endTimeUnixNano: end } of [...roots, ...children])
    t.diagnostic(`${service} ${name}: ${(BigInt(end) - BigInt(start)) / 1000n} µs`);
});
