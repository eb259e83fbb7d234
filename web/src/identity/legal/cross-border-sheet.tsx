// Asks for consent to cross-border transfers, and shows each recipient, its purpose and its data.

import { useEffect, useState } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { randomId } from '../../api/session.ts';
import { call } from '../../api/socket.ts';
import type { ListProcessorsResponse, Processor } from '@kith/sdk/types';
import { language, t } from '../../i18n/index.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { consents } from '../../store/consents.ts';
import { crossBorderPurpose as purpose } from '../../slots/cross-border.ts';
import { strings } from './strings.ts';

/** openCrossBorderSheet resolves to true once the consent is stored, or to false if the sheet closes first. */
export const openCrossBorderSheet = () =>
  new Promise<boolean>((resolve) => openSheet(() => <CrossBorderSheet resolve={resolve} />));

function CrossBorderSheet({ resolve }: { resolve(agreed: boolean): void }) {
  const [register, setRegister] = useState<ListProcessorsResponse>();
  const [error, setError] = useState('');
  const fail = (e: Error) => setError(e.message || t.notLoadedWhy);
  useEffect(() => {
    httpCall('Processors.List', { language: language.value }).then(setRegister, fail);
    return () => resolve(false);
  }, []);
  const agree = async () => {
    const version = consents.value.find((c) => c.purpose === purpose)?.version;
    await call('Consents.Give', { request_id: randomId(), purpose, version });
    resolve(true);
    closeSheet();
  };
  const words = strings.crossBorder;
  return (
    <Sheet title={words.title}>
      <div class="form scroll" tabIndex={0}>
        {register && (
          <>
            <p>{words.intro(register.region ?? '')}</p>
            <ul class="rows">
              {register.processors?.map((p) => p.transfer_basis && <Recipient key={p.id} processor={p} />)}
            </ul>
            <p class="small soft">{words.optional}</p>
          </>
        )}
        <p class="small error-text" role="alert">
          {error}
        </p>
      </div>
      <footer class="form-actions">
        <button class="button" onClick={closeSheet}>
          {words.decline}
        </button>
        <button class="button" disabled={!register} onClick={() => agree().catch(fail)}>
          {words.allow}
        </button>
      </footer>
    </Sheet>
  );
}

const Recipient = ({ processor: p }: { processor: Processor }) => (
  <li>
    <div class="grow">
      <b>
        <bdi>{p.name}</bdi> · <bdi>{p.region}</bdi>
      </b>
      <p class="small">{p.purpose}</p>
      <p class="small soft">{strings.crossBorder.data(p.fields?.map((f) => f.about).join('; ') ?? '')}</p>
      <p class="small soft">{strings.crossBorder.basis(p.transfer_basis ?? '')}</p>
      {p.privacy && (
        <p class="small markdown">
          <a href={p.privacy} target="_blank" rel="noreferrer">
            {strings.crossBorder.privacy}
          </a>
        </p>
      )}
    </div>
  </li>
);
