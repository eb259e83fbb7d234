/** platform holds the defaults that a runtime lacks. The package's entry point for that runtime sets them. */
export const platform: {
  websocket?: unknown;
  closeIdleConnections?(): void;
  uploads?: typeof import('./uploads.ts');
  streams?: typeof import('./streams.ts');
} = {};
