/** fromBase64 also works in React Native, which lacks Uint8Array's method. */
export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  const binary = atob(text);
  return new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i));
}

/** toBase64 also works in React Native, which lacks Uint8Array's method. */
export function toBase64(bytes: Uint8Array): string {
  const maxArguments = 8192;
  let binary = '';
  for (let i = 0; i < bytes.length; i += maxArguments)
    binary += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(i, i + maxArguments));
  return btoa(binary);
}
