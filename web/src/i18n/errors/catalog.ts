/** A Catalog has the texts of the server's errors in one language. */
export interface Catalog {
  /** Messages by reason. `{name}` stands for a parameter. */
  texts: Record<string, string>;
  /** Functions that put a parameter's value into the user's words, by the parameter's name. */
  params: Record<string, (value: string) => string>;
}
