/** withSessionStorage calls `use`, and returns undefined if the browser blocks storage. */
export function withSessionStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(sessionStorage);
  } catch {
    return undefined;
  }
}
