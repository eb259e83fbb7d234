/**
 * confirmationCode returns 6 digits that depend on a link. Typing them shows that the user can see the new
 * device, so that one click on a link from someone else cannot give away the recovery key.
 */
export async function confirmationCode(recipient: string): Promise<string> {
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(recipient));
  return String(new DataView(digest).getUint32(0) % 1e6).padStart(6, '0');
}
