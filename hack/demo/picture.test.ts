import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { picture, tracePicture } from './picture.ts';

test('the terminal in README.md shows what the quickstart types and what a cluster answered', () => {
  assert.equal(
    readFileSync('docs/pictures/bad-edit.svg', 'utf8'),
    picture(),
    'make generate draws it again',
  );
  assert.match(picture(), /class="mistake"[^]*class="printed"[^\n]*nginx master/);
});

test('docs/operations/monitoring.md shows the spans that the operator sends', () => {
  assert.equal(
    readFileSync('docs/pictures/trace.svg', 'utf8'),
    tracePicture(),
    'make generate draws it again',
  );
  assert.match(tracePicture(), /AwaitingApproval[^]*unknown key "timeot"[^]*rollback/);
});
