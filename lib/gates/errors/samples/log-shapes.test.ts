import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saysFailure, shapeOf } from './log-shapes.ts';
import { sumValues } from './sample.ts';
import { sampleLog } from './sample-log.ts';

for (const [line, isFailure, why] of [
  ['LOG link 7 is closing: connect failed', true, 'a word, at any level'],
  ['10:02 E! nothing was sent', true, 'a level of one letter'],
  ['{"outcome":"AccessDenied"}', true, 'a word within a name'],
  ['java.net.ConnectException: no', true, 'an exception'],
  ['alice GET "/a" "curl" 502 17', true, 'a status in an unknown access log'],
  ['WARN table orders not found', true, 'a doubtful word in a warning'],
  ['INFO key not found', false, 'a doubtful word at info level'],
  ['DEBUG connect failed', false, 'a debug line'],
  ['processed 512 rows with 0 errors', false, 'numbers'],
  ['alice GET "/a" "curl" 200 502', false, 'a size after the status'],
  ['sent timeout=5s err=<nil> error=""', false, 'empty fields'],
  ['{"error":"","failed":false,"errors":[],"timeout":"5s"}', false, 'empty JSON fields'],
  ['job done (timeout 30s), errors: 0', false, 'a setting and a zero'],
  ['GET upstream took 450', false, 'a duration'],
  ['INFO dropped 3 records', false, 'what a filter drops'],
  ['served /pages/error', false, 'a path, which a client chooses'],
  ['INFO server.error: connection open', false, 'the name of a logger'],
] as const)
  test(`a line says ${isFailure ? 'failure' : 'no failure'} by ${why}`, () => {
    assert.equal(saysFailure(line), isFailure);
  });

test('a shape masks times, addresses, paths and quoted names', () => {
  assert.equal(
    shapeOf("2027-01-01 10:02:03 denied user 'alice' from 10.0.0.7:80 path=/a/b"),
    '<_> denied user <_> from <_> path=<_>',
  );
});

const toLetters = (i: number) => String(i).replaceAll(/\d/g, (it) => 'abcdefghij'.charAt(+it));

test('a log of ever new failures keeps few short shapes, and loses no count', () => {
  const lines = Array.from({ length: 1000 }, (_, i) => `${toLetters(i)} failed `.repeat(99));
  const { counts } = sampleLog(lines, 10).shapes;
  assert.deepEqual([counts.size, sumValues(counts)], [51, 1000]);
  assert.ok(counts.keys().every((shape) => shape.length <= 280));
});

test('a failure with a stack trace counts once', () => {
  const lines = ['ERROR no order', 'Traceback (most recent call last):', '  at 1', 'KeyError: 7'];
  assert.equal(sumValues(sampleLog(lines, 10).shapes.counts), 1);
});

test('an indented line is an entry if it has its own date', () => {
  const { lines, shapes } = sampleLog(['    2027-01-01 [ERROR] no', '    [ERROR] detail'], 10);
  assert.deepEqual([lines.errors, sumValues(shapes.counts)], [1, 1]);
});
