// The buttons below a case. Each opens a form in their place, so that the evidence stays visible.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Case, CaseDecision } from '@kith/sdk/types';
import { TextArea, useCaseAction } from '../cases/forms.tsx';
import { t } from '../../i18n/index.ts';
import type { Action, ActionResult } from './actions.ts';
import { submitKeys, useShortcuts } from './keys.tsx';
import { outcomes } from './outcomes.ts';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';

interface FormProps {
  case: Case;
  onClose: () => void;
  onResult: (result: ActionResult) => void;
}

export function ActionBar({
  actions,
  onOpen,
  onClose,
  ...props
}: FormProps & { actions: Action[]; onOpen: () => void }) {
  const chosen = useSignal<Action | undefined>(undefined);
  const buttons = actions.map((action) => ({
    ...action,
    act() {
      chosen.value = action;
      onOpen();
    },
  }));
  useShortcuts(buttons);
  const close = () => {
    chosen.value = undefined;
    onClose();
  };
  if (!actions.length) return null;
  if (chosen.value) return <ActionForm {...props} action={chosen.value} onClose={close} />;
  return (
    <div class="case-actions" role="group" aria-label={strings.actions}>
      {buttons.map(({ name, key, style = '', act }) => (
        <button key={name} class={`button ${style}`} aria-keyshortcuts={key} onClick={act}>
          {name}
          {key && <KeyHint keys={key.toUpperCase()} />}
        </button>
      ))}
    </div>
  );
}

const KeyHint = ({ keys }: { keys: string }) => (
  <span class="key-hint keyboard-only" aria-hidden="true">
    {keys}
  </span>
);

function ActionForm({ case: c, action, onClose, onResult }: FormProps & { action: Action }) {
  const { Fields, initial } = (action.outcome && outcomes[action.outcome]) ?? {};
  const draft = `case ${c.id} ${action.outcome ?? action.key}`;
  const decision = useDraft<CaseDecision>(draft, 'decision', { outcome: action.outcome, ...initial?.(c) }, true);
  const set = (patch: CaseDecision) => {
    decision.value = { ...decision.value, ...patch };
  };
  const { run, busy, error } = useCaseAction();
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    form.current!.querySelector<HTMLElement>('[required], textarea, [type=submit]')!.focus();
    const handleKey = (event: KeyboardEvent) => {
      if (event.defaultPrevented || document.querySelector('dialog[open], :popover-open')) return;
      if (event.key === 'Escape') onClose();
      else if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.current!.requestSubmit();
      else return;
      event.preventDefault();
    };
    document.addEventListener('keydown', handleKey);
    return () => document.removeEventListener('keydown', handleKey);
  }, []);
  async function submit(event: Event) {
    event.preventDefault();
    if (busy) return;
    const result = await action.send(run, decision.value.statement?.trim() ?? '', decision.value);
    if (result) clearDraft(draft);
    if (result === 'updated') onClose();
    onResult(result);
  }
  return (
    <form class="form case-form" aria-label={action.name} ref={form} onSubmit={submit}>
      <h3>{action.name}</h3>
      {Fields && <Fields case={c} decision={decision.value} set={set} />}
      {action.field && (
        <TextArea
          label={action.field}
          required={action.required}
          value={decision.value.statement}
          set={(statement) => set({ statement })}
        />
      )}
      <p class="small soft">{action.hint}</p>
      <footer class="form-actions">
        {error}
        <button type="button" class="button" onClick={onClose}>
          {t.cancel}
        </button>
        <button type="submit" class={action.style === 'bad' ? 'button bad' : 'button main'} aria-disabled={busy}>
          {action.name}
          <KeyHint keys={submitKeys} />
        </button>
      </footer>
    </form>
  );
}
