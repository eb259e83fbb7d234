import { defineConfig } from 'vite';
import client from '../vite.config.ts';

// The console is built apart from the client: it has another address, and visitors never load it.
export default defineConfig({
  base: '/console/',
  oxc: client.oxc,
  build: { ...client.build, manifest: false, rollupOptions: {} },
});
