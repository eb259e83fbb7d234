// Adds method search, copy buttons and the "Try it" form to the documentation. The pages are readable
// without this script.

const one = (selector) => document.querySelector(selector);
const all = (selector, within = document) => [...within.querySelectorAll(selector)];
const make = (tag, className, textContent) => Object.assign(document.createElement(tag), { className, textContent });

const syntax = /(?<comment>(?<!\S)(?:\/\/|#) .*)|(?<string>"(?:\\.|[^"\\\n])*"|'[^'\n]*'|`[^`]*`)|(?<word>(?<![.-])\b(?:async|await|catch|const|defer|else|export|for|from|func|function|if|import|let|new|package|return|throw|try|val)\b)/g;

function colour(code, text) {
  code.replaceChildren();
  let done = 0;
  for (const { 0: found, index, groups } of text.matchAll(syntax)) {
    code.append(text.slice(done, index), make('span', `code-${Object.keys(groups).find((kind) => groups[kind])}`, found));
    done = index + found.length;
  }
  code.append(text.slice(done));
}

function listing(pre) {
  const code = pre.firstElementChild;
  colour(code, pre.closest('#snippets') ? code.textContent.replace('http://127.0.0.1:8000', location.origin) : code.textContent);
  const box = make('div', 'listing', '');
  const copy = make('button', 'button little', 'Copy');
  pre.tabIndex = 0; // Allows scrolling with the keyboard.
  pre.replaceWith(box);
  box.append(pre, copy);
  copy.onblur = () => { copy.textContent = 'Copy'; };
  copy.onclick = async () => {
    try {
      await navigator.clipboard.writeText(code.textContent);
      copy.textContent = 'Copied';
    } catch { // The Clipboard API requires a secure context.
      getSelection().selectAllChildren(code);
      copy.textContent = 'Selected';
    }
  };
}

function find({ target }) {
  const words = target.value.toLowerCase().split(' ').filter(Boolean);
  for (const service of all('#contents details')) {
    const links = all('a', service);
    for (const a of links) a.hidden = !words.every((word) => a.pathname.split('/').pop().toLowerCase().includes(word));
    service.hidden = links.every((a) => a.hidden);
    service.open = words.length > 0 || links.some((a) => a.hasAttribute('aria-current'));
  }
  for (const section of all('#contents .services')) section.hidden = all('details', section).every((service) => service.hidden);
  one('#guides').hidden = words.length > 0;
  one('#found').textContent = words.length ? `${all('#contents details a:not([hidden])').length} found` : '';
}

function tabs() {
  const buttons = all('#snippets .tabs button');
  for (const chosen of buttons) {
    chosen.onclick = () => all('.snippet').forEach((snippet, i) => {
      snippet.hidden = buttons[i] !== chosen;
      buttons[i].setAttribute('aria-pressed', !snippet.hidden);
    });
  }
}

function show(mood, status, text) {
  const pre = Object.assign(make('pre', '', ''), { tabIndex: 0 });
  colour(pre, text);
  one('#result').replaceChildren(make('span', `chip ${mood}`, status), pre);
}

/**
 * trial sets up the "Try it" form. The token is never stored, and is sent only in the Authorization
 * header.
 */
function trial(form) {
  // Skip the confirmation only on localhost. Under any other host name, a development server is behind a
  // proxy and may have real users.
  if ('development' in form.dataset && ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname)) one('#real')?.remove();
  addEventListener('pagehide', () => { form.reset(); one('#result').replaceChildren(); });
  let open; // The last request, while its outcome is unknown. Resending it reuses its idempotency key.
  form.onsubmit = async (event) => {
    event.preventDefault();
    const body = one('#try-json').value;
    if (open?.body !== body) open = { body, id: crypto.getRandomValues(new Uint32Array(4)).join('-') };
    const headers = { 'Content-Type': 'application/json' };
    if (one('#token')) headers.Authorization = `Bearer ${one('#token').value.trim()}`;
    if ('retried' in form.dataset && !body.includes('"request_id"')) headers['Idempotency-Key'] = open.id;
    if (one('#real')) one('#real input').checked = false; // Each request needs its own confirmation.
    one('#result').replaceChildren(make('span', 'chip', 'Sending…'));
    try {
      // Omit credentials, so that the request neither sends nor overwrites the web client's cookie.
      const response = await fetch(`/v1/${form.dataset.method}`, { method: 'POST', headers, body, credentials: 'omit', redirect: 'error' });
      const reply = await response.json();
      if (response.status < 500) open = undefined;
      show(response.ok ? 'good' : 'bad', `${response.status} ${response.ok ? 'OK' : reply.code}`, JSON.stringify(reply, null, 2));
    } catch {
      show('bad', 'No response', 'Check your connection and token, then try again.');
    }
  };
}

try {
  document.documentElement.dataset.theme = localStorage.getItem('kith-theme') ?? 'system'; // Follow the web client's theme.
} catch { /* Keep the default theme if localStorage is unavailable. */ }
all('pre').forEach(listing);
tabs();
one('#find').oninput = find;
one('#contents').scrollTop = (one('#contents [aria-current]')?.offsetTop ?? 0) - innerHeight / 2;
if (one('#try')) trial(one('#try'));

for (const cell of document.querySelectorAll('th:nth-child(5)')) cell.closest('table').tabIndex = 0; // Wide tables scroll.
