// The theme and language settings pages.

import { Radio, Rows } from '../../ui/rows.tsx';
import { language, languages, setLanguage, t, type Language as Tongue } from '../../i18n/index.ts';
import { setTheme, theme, type Theme } from '../../ui/appearance.ts';

export const Appearance = () => (
  <>
    <p class="soft">{t.onThisDevice}</p>
    <h2>{t.colours}</h2>
    <Rows>
      {(Object.keys(t.themes) as Theme[]).map((k) => (
        <Radio key={k} group="theme" name={t.themes[k]} on={theme.value === k} choose={() => setTheme(k)} />
      ))}
    </Rows>
  </>
);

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
