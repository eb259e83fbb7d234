/** plural returns a function that says a number with the form of the word that belongs to it. # is the number. */
export function plural(language: string, forms: Partial<Record<Intl.LDMLPluralRule, string>> & { other: string }) {
  const rules = new Intl.PluralRules(language);
  return (n: number) => (forms[rules.select(n)] ?? forms.other).replace('#', n.toLocaleString(language));
}

/** russian has three forms: 1 чат, 2 чата, 5 чатов. */
export const russian = (one: string, few: string, many: string) => plural('ru', { one, few, many, other: few });

/** chinese has one. */
export const chinese = (other: string) => plural('zh', { other });
