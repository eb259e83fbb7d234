// Tests the machine-readable parts of the API reference: code snippets, OpenAPI and the .proto files.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import Ajv from 'ajv';
import { Server } from '../../web/test/server.mjs';
import { Fixture } from '../../web/test/fixture.mjs';
import { address, codeBlocks, get, resolvePath, test, defaultAddress } from './fixture.mjs';

/** describes returns a function that checks JSON against a schema. It allows no field that the schema lacks. */
function describes(text) {
  const closed = (_, value) =>
    value.type === 'object' && value.properties ? { ...value, additionalProperties: false } : value;
  const ajv = new Ajv({ strict: false, validateFormats: false, code: { optimize: false } }).addSchema(
    JSON.parse(text, closed),
    'api',
  );
  return ({ $ref }, json) =>
    assert.ok(ajv.validate(`api${$ref}`, json), `${$ref}: ${ajv.errorsText()} in ${JSON.stringify(json)}`);
}

const unescaped = (html) => html.replaceAll(/&#(\d+);/g, (_, n) => String.fromCharCode(n));

// Each of these runs many snippets in one process, and prints a line of JSON for each.
const languages = {
  async sh(reader, snippets) {
    await reader.adds('all.sh', snippets.map(({ token, code }) => `KITH_TOKEN=${token}\n${code}\necho\n`).join(''));
    return reader.runs('bash -e all.sh');
  },
  async js(reader, snippets) {
    await reader.adds('all.mjs', 'console.log = (reply) => console.info(JSON.stringify(reply));\n');
    await reader.adds(
      'all.mjs',
      snippets.map(({ token, code }) => `process.env.KITH_TOKEN = '${token}';\n{${code}}\n`).join(''),
    );
    return reader.runs('node all.mjs');
  },
  async go(reader, snippets) {
    for (const [i, { code }] of snippets.entries())
      await reader.adds(`call${i}.go`, code.replace('func main', `func call${i}`));
    const calls = snippets.map(
      ({ token }, i) => `os.Setenv("KITH_TOKEN", "${token}"); call${i}(); os.Stdout.WriteString("\\n")\n`,
    );
    await reader.adds('main.go', `package main\nimport "os"\nfunc main() {\n${calls.join('')}}`);
    // In the repository, Go uses the version in go.mod.
    return reader.runs(`go -C '${resolvePath('../..')}' run -trimpath "$PWD"/*.go`);
  },
};

test('every call to copy runs, and OpenAPI describes what it gets', async (reader) => {
  const server = await Server.start('tenants.demo.accounts=kith');
  reader.ends.push(() => server.stop());
  await server.call(server.token('bob', 'phone'), 'Devices.List');
  const text = await get('/openapi.json');
  const check = describes(text);
  const methods = Object.entries(JSON.parse(text).paths).flatMap(([path, { post }]) =>
    path.includes('.') ? post : [],
  );
  // Each method has a caller of its own, because some of them end an account. Each has a group with a message.
  for (const [i, m] of methods.entries()) {
    m.page = await get(m.externalDocs.url);
    m.token = server.token(`caller${i}`, 'cli');
  }
  await Promise.all(
    methods
      .filter((m) => m.page.includes('conversation_id'))
      .map(async (m) => {
        m.group = (await server.call(m.token, 'Groups.Create', { request_id: '1', name: 'Club' })).conversation_id;
        await server.call(m.token, 'Messages.Send', { conversation_id: m.group, content: { text: { text: 'Hi' } } });
      }),
  );
  for (const [language, run] of Object.entries(languages)) {
    const printed = await run(
      reader,
      methods.map(({ page, token, group }) => ({
        token,
        code: unescaped(page.match(`class="language-${language}">([^<]*)`)[1])
          .replace(defaultAddress, `127.0.0.1:${server.port}`)
          .replaceAll('_id": 1', `_id": ${group}`),
      })),
    );
    const replies = printed
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const done = methods
      .filter(({ responses }, i) => {
        const refused = replies[i].type?.startsWith('kith:');
        check(Object.values(responses[refused ? 'default' : 200].content)[0].schema, replies[i]);
        return !refused;
      })
      .map((m) => m.operationId);
    // The remaining methods fail because they need existing data, such as a poll or an invitation.
    assert.ok(done.length > methods.length / 3, `${language}: only ${done} succeed`);
    for (const id of ['groupsCreate', 'messagesSend', 'messagesHistory', 'signInMethods'])
      assert.ok(done.includes(id), `${language}: ${id}`);
  }
});

test("every TypeScript example matches the SDK's types", async (reader) => {
  const { paths } = JSON.parse(await get('/openapi.json'));
  for (const [path, { post }] of Object.entries(paths)) {
    if (!path.includes('.') || path === '/v1/SignIn.Refresh') continue;
    if (post.description.includes('Only a server key with the scope')) continue;
    const [, code] = (await get(post.externalDocs.url)).match('class="language-ts">([^<]*)');
    await reader.adds(`${post.operationId}.mts`, unescaped(code));
  }
  await reader.adds(
    'globals.d.ts',
    `declare const kith: import('@kith/sdk').KithClient;
    declare const auth: import('@kith/sdk').KithAuth;`,
  );
  const config = {
    extends: resolvePath('../../web/tsconfig.json'),
    compilerOptions: { types: [], noUnusedLocals: false },
    include: ['*'],
  };
  await reader.adds('tsconfig.json', JSON.stringify(config));
  await reader.runs('tsc >&2');
});

test('a client that is generated from /openapi.json compiles, and sends text and an image', async (reader) => {
  const server = await Server.start('tenants.demo.policy.end_to_end_encryption=true');
  reader.ends.push(() => server.stop());
  const image = await readFile(resolvePath('../../docs/images/town.webp'), 'base64');
  await reader.hasPackages();
  await reader.adds('openapi.json', await get('/openapi.json'));
  await reader.adds(
    'main.mts',
    `
    import * as kith from './kith.mjs';
    kith.defaults.baseUrl = 'http://127.0.0.1:${server.port}';
    kith.defaults.headers = { Authorization: 'Bearer ${server.token('ann', 'cli')}' };
    const { conversation_id = 0 } = await kith.groupsCreate({ request_id: '1', name: 'Club', join_rule: 'OPEN' });
    await kith.messagesSend({ conversation_id, content: { text: { text: 'Hello' } } });
    for (const event of (await kith.messagesHistory({ conversation_id })).events ?? []) {
      if (event.type === 'MessageSent') console.log(event.body.content?.text?.text);
    }

    const asBob = { headers: { Authorization: 'Bearer ${server.token('bob', 'cli')}' } };
    await kith.groupsJoin({ conversation_id }, {}, asBob);
    const image = new Blob([Uint8Array.from(atob('${image}'), (c) => c.charCodeAt(0))]);
    const equalsImage = async (file: Blob) =>
      String(new Uint8Array(await file.arrayBuffer())) === String(new Uint8Array(await image.arrayBuffer()));
    const { ref } = await kith.uploadFile(image, { filename: 'town.webp' });
    const { seq } = await kith.messagesSend({ conversation_id, content: { image: { media: { ref } } } });
    const place = { conversationId: conversation_id, seq };
    console.log('image', await equalsImage(await kith.downloadFile(ref, place, asBob)));
    console.log('thumbnail', (await kith.downloadFile(ref, { ...place, size: 'small' }, asBob)).size < image.size);
    const part = await kith.downloadFile(ref, { range: 'bytes=8-11' }).catch((e) => e.data); // oazapfts throws on 206.
    console.log('range', await part.text());

    const chunk = (from: number) => image.slice(from, image.size, 'application/offset+octet-stream');
    const partial = await kith.uploadFile(image.slice(0, 100), { uploadLength: image.size });
    await kith.getUploadOffset(partial.ref);
    await kith.resumeUpload(partial.ref, 100, chunk(100));
    console.log('resumed', await equalsImage(await kith.downloadFile(partial.ref)));
    await kith.deleteUpload(partial.ref);

    const { id = '' } = await kith.encryptedFilesBegin({ bytes: image.size });
    await kith.getEncryptedUploadOffset(id);
    await kith.resumeEncryptedUpload(id, 0, chunk(0));
    console.log('encrypted', await equalsImage(await kith.downloadEncryptedFile(id)));

    // @ts-expect-error: conversation_id is required.
    await kith.messagesSend({}).catch((refusal) => console.log(refusal.data.code));`,
  );
  const printed = await reader.runs(
    'oazapfts --optimistic openapi.json kith.mts; tsc --strict --skipLibCheck --target es2022 --module esnext --moduleResolution bundler main.mts; node main.mjs',
  );
  assert.equal(printed, 'Hello\nimage true\nthumbnail true\nrange WEBP\nresumed true\nencrypted true\ninvalid\n');
});

test('the served .proto files pass buf lint, and describe what the server sends', async (reader) => {
  const ann = await new Fixture().apiUser('Ann');
  const { code } = (await codeBlocks('sdks')).find(({ name }) => name === 'download');
  await reader.runs(`${code.replace(defaultAddress, address())} buf lint proto; buf format --diff --exit-code proto`);
  const file = 'proto/kith/api/v1/messages.proto';
  assert.equal(await get(`/docs/${file}`), await reader.runs(`cat ${file}`));
  const reply = await reader.runs(`
    set -o pipefail
    echo '{"request_id": "1", "name": "Club"}' |
      buf convert proto --type kith.api.v1.CreateGroupRequest --from -#format=json |
      curl -fsS http://${address()}/v1/Groups.Create --data-binary @- \
        -H 'Authorization: Bearer ${ann.token}' -H 'Content-Type: application/protobuf' |
      buf convert proto --type kith.api.v1.CreateGroupResponse`);
  assert.ok(JSON.parse(reply).conversationId > 0, reply);
});
