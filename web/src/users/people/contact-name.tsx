import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { ownName, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { setContactName } from './contacts.ts';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';

/**
 * contactNameSheet returns the sheet for adding or renaming a contact. Only the current user sees the
 * name.
 */
export const contactNameSheet = (id: string) => () => {
  const p = person(id);
  const now = p.contact_name ?? p;
  const form = `contact name ${id}`;
  const first = useDraft(form, 'first', now.first_name ?? '', true);
  const last = useDraft(form, 'last', now.last_name ?? '', true);
  const keep = (e: Event) => {
    e.preventDefault();
    closeSheet();
    clearDraft(form);
    setContactName(id, { first_name: first.value.trim(), last_name: last.value.trim() });
  };
  const field = (description: string, text: typeof first, focus = false) => (
    <label class="field">
      <input
        autofocus={focus}
        placeholder={description}
        aria-label={description}
        dir="auto"
        autocomplete="off"
        value={text.value}
        onInput={(e) => {
          text.value = e.currentTarget.value;
        }}
      />
    </label>
  );
  return (
    <Sheet title={p.contact_name ? strings.rename : strings.saveContact}>
      <form class="form" onSubmit={keep}>
        <p class="small soft">{strings.onlyYouSee(ownName(p))}</p>
        {field(t.firstName, first, true)}
        {field(t.lastName, last)}
        <footer class="form-actions">
          {p.contact_name && (
            <button
              type="button"
              class="button bad"
              onClick={() => {
                closeSheet();
                setContactName(id, undefined);
              }}
            >
              {strings.removeContact}
            </button>
          )}
          <button class="button main" disabled={!first.value.trim() && !last.value.trim()}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};
