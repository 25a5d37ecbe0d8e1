import { test } from 'node:test';
import { ARGO_CD_FILE, argoCdConfigMap } from '../hack/generate/charts.ts';
import { isGolden } from './support/golden.ts';

test('argocd-cm.yaml is made of the scripts beside it', () =>
  isGolden(ARGO_CD_FILE, argoCdConfigMap()));
