// The appearance and language settings pages.

import { Radio, Rows, Select } from '../../ui/rows.tsx';
import { language, languages, setLanguage, t, type Language as Tongue } from '../../i18n/index.ts';
import { density, sendKey, textSize, theme, type Preference } from '../../ui/appearance.ts';
import { isMac } from '../../components/text/text-tools.tsx';

export const Appearance = () => (
  <>
    <p class="soft">{t.onThisDevice}</p>
    <h2>{t.colours}</h2>
    <Rows>
      {theme.choices.map((choice) => (
        <Radio
          key={choice}
          group="theme"
          name={t.themes[choice]}
          on={theme.value === choice}
          choose={() => {
            theme.value = choice;
          }}
        />
      ))}
    </Rows>
    <h2>{t.chats}</h2>
    <Rows>
      <PreferenceRow name={t.textSize} of={textSize} labels={t.textSizes} />
      <PreferenceRow name={t.density} of={density} labels={t.densities} />
      {!matchMedia('(pointer: coarse)').matches && (
        <PreferenceRow
          name={t.sendKey}
          of={sendKey}
          labels={{ enter: 'Enter', 'ctrl-enter': isMac ? '⌘+Enter' : 'Ctrl+Enter' }}
        />
      )}
    </Rows>
  </>
);

interface PreferenceProps<T extends string> {
  name: string;
  of: Preference<T>;
  labels: Record<T, string>;
}

function PreferenceRow<T extends string>({ name, of, labels }: PreferenceProps<T>) {
  const set = (choice: T) => {
    of.value = choice;
  };
  return <Select name={name} now={of.value} among={of.choices.map((choice) => [choice, labels[choice]])} set={set} />;
}

export const Language = () => (
  <>
    <p class="soft">{t.onThisDevice}</p>
    <h2>{t.settingsPages.language}</h2>
    <Rows>
      {(Object.keys(languages) as Tongue[]).map((k) => (
        <Radio
          key={k}
          group="language"
          name={languages[k]}
          lang={k}
          on={language.value === k}
          choose={() => void setLanguage(k)}
        />
      ))}
    </Rows>
  </>
);
