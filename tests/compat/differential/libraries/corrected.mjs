// The results of releases that were wrong, and so differ today.

/** The call must fail today with a message that names the part. */
const refused = (call, message, reason) => ({ reason, matches: (one) => call.test(one.call) && message.test(one.today.error ?? '') });
const changed = (release, call, reason) => ({ reason, matches: (one) => release.test(one.release) && call.test(one.call) });
const saidNo = (flags, values) =>
  flags.flatMap((flag) => values.map((value) => changed(/0\.3\.0/, new RegExp(flag + value), `${flag}${value} was taken as true`)));

export const CORRECTED = {
  server: [
    refused(/^mesh\.history.*\{ since: 1000/, /support since/, 'history() returned all strokes in place of a range'),
    refused(/^mesh\.history\("team:1", cursor\)/, /as \{ cursor \}/, 'history() ignored a cursor in place of the options'),
    refused(/(cursor|removes|channels): new Map\([^)]/, /JSON has no Map/, 'a Map was sent as {}: without the cursor, the removals or the rights'),
    refused(/\(\{ prefix: /, /prefix must/, 'a list with an object for a prefix was empty'),
    refused(/^mesh\.connections.*\{ sub: /, /support sub/, 'connections() listed all users'),
    refused(/^\{ await addChanges.*\), true\)/, /as \{ reset \}/, 'addChanges() ignored the reset'),
    refused(/^mesh\.token.*expiresIn: 60/, /claim expiresIn/, 'the token was valid for an hour in place of a minute'),
    refused(/^mesh\.token.*ttlMs: 3600 /, /claim ttlMs/, 'the token was valid for seconds in place of milliseconds'),
    refused(/^mesh\.token.*\{\} \}, .*expiresIn: 600|ttlS: 600 .*"HS256", .*expiresIn: "1h"/, /support expiresIn/, 'the token had another lifetime'),
    refused(/^mesh\.token.*subject: "ann"/, /support subject/, 'the token had no user, so it could not be revoked'),
    refused(/^mesh\.token.*"\*": "write", a: "none"/, /highest right/, 'the token granted what it was to exclude'),
    refused(/^mesh\.connections\(\{ sub: /, /list everybody/, 'connections() ignored its only filter'),
    refused(/^mesh\.delete.*(op: 1|await mesh|\[1, 2\]|keep: 10)/, /remove strokes|support keep/, 'delete() deleted a drawing in place of some strokes'),
    refused(/^mesh\.revoke.*before: "1"/, /^TypeError: before must/, 'a duration was taken for a month of 2001, so nothing was revoked'),
    refused(/^mesh\.token.*ttlS: now/, /point in time/, 'the token was valid for decades'),
    refused(/^mesh\.(publish|revoke|delete).*(ifMatch|dryRun|version): ("1"|true)/, /support (ifMatch|dryRun|version)/, 'a write ignored its condition'),
    refused(/^mesh\.(revoke|delete).*\{ (channel|user|olderThan): [^,]*\}/, /support (channel|user|olderThan)/, 'a revocation or a deletion ignored its filter'),
    refused(/^mesh\.revoke.*before: now/, /not seconds/, 'seconds were taken for milliseconds, so nothing was revoked'),
    ...saidNo(['partial: ', 'feed: ', 'reset: '], ["'0'", "'false'", "'no'", "'off'"]),
    changed(/0\.[34]\.0/, /deleted: "false"/, "the string 'false' deleted the application's copy"),
    changed(/0\.3\.0/, /\.\.\.\{ deleted: false \}/, "deleted: false deleted the application's copy"),
    changed(/0\.3\.0/, /^mesh\.connections.*user: 0/, 'the filter for user 0 listed all users'),
    changed(/0\.3\.0/, /feed: null/, 'null turned the feed off. Since 0.4.0 it means the default, as for all options'),
    changed(/0\.4\.0/, /^mesh\.token.*team: null/, "the application's own claim was dropped if it was null, unlike in 0.3.0"),
  ],
  python: [
    refused(/\(\('team:', 'pl'\)\)|user=\[\]/, /must be one string/, 'a list of names was taken for one name, or ignored if empty'),
    refused(/expires_in=60/, /claim expires_in/, 'the token was valid for an hour in place of a minute'),
    refused(/ttl_ms=3600\)|ttlSeconds=60/, /claim ttl/, 'the token had another lifetime'),
    refused(/ttl_s=now/, /point in time/, 'the token was valid for decades'),
    refused(/before=3600/, /1971/, 'a duration was taken for a time, so nothing was revoked'),
    ...saidNo(['partial=', 'feed='], ["'0'", "'False'", "'no'", "'off'", "b'0'"]),
    changed(/0\.[34]\.0/, /'deleted': 'false'/, "the string 'false' deleted the application's copy"),
    changed(/0\.3\.0/, /user=0/, 'the filter for user 0 listed all users'),
    changed(/0\.[34]\.0/, /(channels\(|documents\(|prefix=)member/, 'the name of a member of an enum was the prefix, in place of its value'),
  ],
  client: [],
};
