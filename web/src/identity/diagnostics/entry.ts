// Loads the crash and usage reporter once the user has opted in.

import { computed, effect } from '@preact/signals';
import { withStrings } from '../../i18n/strings.ts';
import { consents } from '../../store/consents.ts';

export const diagnosticsAllowed = computed(() => consents.value.some((c) => c.purpose === 'diagnostics' && c.given));

/** startDiagnostics must be called right after the first render, to measure the start time. */
export function startDiagnostics() {
  const startMs = diagnosticsAllowed.value ? performance.now() : undefined;
  effect(() => {
    if (diagnosticsAllowed.value)
      withStrings(import('./reporter.ts')).then(
        (m) => m.startReporter(startMs),
        () => {}, // Reports are best effort.
      );
  });
}
