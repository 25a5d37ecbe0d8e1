import { z } from 'zod';
import { handleKind } from './handle-kind.ts';

export const fileWatch = handleKind({
  schema: z.object({}),
  describe:
    'The app watches its files itself, so it gets no signal or request. verify.http checks whether it runs them. Without verify.http, readiness and the gates decide.',
  docs: {
    when: 'the app watches its files by itself',
    needs: 'nothing. With `verify.http`, a file that the app refuses is replaced by the old one',
  },
  swapTells: true,
  toWire: () => ({}),
});
