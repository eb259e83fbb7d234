import { formatDecimal } from './locale.ts';

/** plural returns a function that picks the CLDR plural form for a count and replaces "#" with the count. */
export function plural(language: string, forms: Partial<Record<Intl.LDMLPluralRule, string>> & { other: string }) {
  const rules = new Intl.PluralRules(language);
  return (n: number) => (forms[rules.select(n)] ?? forms.other).replace('#', formatDecimal(n));
}

/** russian builds a plural from the three Russian forms: 1 чат, 2 чата, 5 чатов. */
export const russian = (one: string, few: string, many: string) => plural('ru', { one, few, many, other: few });

/** chinese builds a plural for Chinese, which uses one form for all counts. */
export const chinese = (other: string) => plural('zh', { other });
