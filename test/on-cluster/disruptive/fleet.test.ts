import { applyAll, playEightShops } from '../../support/eight-shops.ts';
import { story } from '../../support/story.ts';

story(
  'in a fleet, a crash reaches one pod, a late crash one namespace, and a good edit all',
  (stage) => playEightShops(stage, applyAll),
);
