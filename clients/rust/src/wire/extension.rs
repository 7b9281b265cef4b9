//! Extended frames (docs/internals/PROTOCOL.md, section 6).

use std::{sync::Arc, time::Duration};

use super::{Reply, is_key};

/// The name of the `I` that asks for the extension.
pub(crate) const HELLO: &str = "\0ticketing extension";
/// The lowest feature level that this library supports.
pub(crate) const BASE_LEVEL: u64 = 11;
pub(crate) const MAX_WARN_AFTER: Duration = Duration::from_hours(365 * 24);
pub(crate) const MAX_ALERT_AFTER: u32 = 1000;
/// The longest output and the longest `tracestate` in bytes.
pub(crate) const MAX_OUTPUT: usize = 4096;
const MAX_TRACE_STATE: usize = 512;
/// The longest schedule in bytes.
pub(crate) const MAX_SCHEDULE: usize = 256;
pub(crate) const DEFAULT_LATE_AFTER: Duration = Duration::from_mins(5);
pub(crate) const MAX_LATE_AFTER: Duration = Duration::from_hours(365 * 24);
pub(crate) const MAX_OVERDUE: Duration = Duration::from_hours(400 * 24);
pub(crate) const MAX_LONG_WAIT: Duration = Duration::from_hours(365 * 24);
pub(crate) const MAX_COOLDOWN: Duration = Duration::from_hours(7 * 24);
/// The longest note in bytes.
pub(crate) const MAX_NOTE: usize = 256;
/// The highest number of tokens in `holding`.
pub(crate) const MAX_HOLDING: usize = 16;
/// The limits of a reply in bytes, from its kind to its last field.
const MIN_BODY: usize = 9;
const MAX_BODY: usize = 32 << 10;
/// The longest request that starts with `X`. A release with output can be longer, and then starts with `Y`.
const MAX_SHORT_REQUEST: usize = 2048;

/// How the work under a lock ended.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Outcome {
    Unreported = 0,
    Succeeded = 1,
    Failed = 2,
    Interrupted = 6,
}

impl Outcome {
    pub fn of<T, E>(result: &Result<T, E>) -> Self {
        if result.is_ok() { Self::Succeeded } else { Self::Failed }
    }
}

/// A W3C trace ID, span ID and flags.
pub(crate) type TraceParent = [u8; 25];

/// The trace context of a request.
#[derive(Clone)]
pub(crate) struct Trace {
    parent: TraceParent,
    state: Option<Arc<str>>,
}

impl Trace {
    pub fn new(parent: TraceParent) -> Self {
        Self { parent, state: None }
    }

    /// Replaces the state with a W3C `tracestate` header. One that the protocol can't carry is left out.
    pub fn with_state(self, header: &str) -> Self {
        let header = header.trim();
        let fits = (1..=MAX_TRACE_STATE).contains(&header.len()) && header.bytes().all(|b| matches!(b, b' '..=b'~'));
        Self { state: fits.then(|| header.into()), ..self }
    }
}

/// An extended request or reply. Durations are milliseconds, and a missing field is zero.
#[derive(Clone, Copy, Default)]
#[cfg_attr(test, derive(Debug, PartialEq))] // a claim must not get into a log
pub(crate) struct Frame<'a> {
    pub kind: u8,
    pub id: u64,
    pub key: &'a str,
    pub token: u64,
    pub lease: u64,
    pub wait: u64,
    pub claim: Option<[u8; 16]>,
    pub attempt: u64,
    pub stamp: Option<[u8; 16]>,
    pub minimum: u64,
    pub cooldown: u64,
    pub period: u64,
    pub start: u64,
    pub period_end: u64,
    pub zone: &'a str,
    pub clock: u64,
    pub overdue: u64,
    pub slots: u64,
    pub note: &'a str,
    pub version: u64,
    pub schedule: &'a str,
    pub late_after: u64,
    pub again: u64,
    pub reserve: u64,
    pub waited: u64,
    pub trace: Option<TraceParent>,
    pub level: u64,
    pub serving: u64,
    pub code: &'a str,
    pub message: &'a str,
    pub job: u64,
    pub outcome: u64,
    pub exit: u64,
    pub holding: &'a [u8],
    pub count: u64,
    pub holders: &'a [u8],
    pub scheduled: u64,
    pub no_overdue: u64,
    pub tick: u64,
    pub succeeded_at: u64,
    pub succeeded_by: &'a str,
    pub succeeded_for: u64,
    pub expected: u64,
    pub other_period: u64,
    pub other_schedule: &'a str,
    pub other_zone: &'a str,
    pub other_holder: &'a str,
    pub conflict: u64,
    pub succeeded_again: u64,
    pub stoppable: u64,
    pub warn_after: u64,
    pub alert_after: u64,
    pub stop: u64,
    pub by: &'a str,
    pub reason: &'a str,
    pub paused_until: u64,
    pub skip_paused: u64,
    pub output: &'a [u8],
    pub trace_state: &'a str,
    pub origin: u64,
    pub life: u64,
    pub generation: u64,
    pub age: u64,
    pub source: &'a str,
    pub errored: u64,
    pub gave_up: u64,
    pub idle: u64,
    pub loss: u64,
    pub loss_time: u64,
    pub held_by: &'a str,
    pub held_for: u64,
    pub in_time: u64,
}

impl<'a> Frame<'a> {
    pub fn with_trace(self, trace: Option<&'a Trace>) -> Self {
        let trace_state = trace.and_then(|trace| trace.state.as_deref()).unwrap_or_default();
        Self { trace: trace.map(|trace| trace.parent), trace_state, ..self }
    }

    pub fn append(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend([b'X', 0, 0, self.kind]);
        out.extend(self.id.to_be_bytes());
        let number = |n: u64| (n != 0).then(|| n.to_be_bytes());
        let text = |text: &'a str| (!text.is_empty()).then_some(text);
        let bytes = |bytes: &'a [u8]| (!bytes.is_empty()).then_some(bytes);
        field(out, 1, text(self.key));
        field(out, 2, number(self.token));
        field(out, 3, number(self.lease));
        field(out, 4, number(self.wait));
        field(out, 5, self.claim);
        field(out, 6, number(self.attempt));
        field(out, 7, self.stamp);
        field(out, 8, number(self.minimum));
        field(out, 9, number(self.cooldown));
        field(out, 10, number(self.period));
        field(out, 11, number(self.start));
        field(out, 12, number(self.period_end));
        field(out, 13, text(self.zone));
        field(out, 14, number(self.clock));
        field(out, 15, number(self.overdue));
        field(out, 16, number(self.slots));
        field(out, 17, text(self.note));
        field(out, 18, number(self.version));
        field(out, 19, text(self.schedule));
        field(out, 20, number(self.late_after));
        field(out, 21, number(self.again));
        field(out, 26, number(self.reserve));
        field(out, 128, number(self.waited));
        field(out, 129, self.trace);
        field(out, 130, number(self.level));
        field(out, 131, number(self.serving));
        field(out, 132, text(self.code));
        field(out, 133, text(self.message));
        field(out, 134, number(self.job));
        field(out, 135, number(self.outcome));
        field(out, 136, number(self.exit));
        field(out, 137, bytes(self.holding));
        field(out, 138, number(self.count));
        field(out, 139, bytes(self.holders));
        field(out, 140, number(self.scheduled));
        field(out, 141, number(self.no_overdue));
        field(out, 142, number(self.tick));
        field(out, 143, number(self.succeeded_at));
        field(out, 144, text(self.succeeded_by));
        field(out, 145, number(self.succeeded_for));
        field(out, 146, number(self.expected));
        field(out, 147, number(self.other_period));
        field(out, 148, text(self.other_schedule));
        field(out, 149, text(self.other_zone));
        field(out, 150, text(self.other_holder));
        field(out, 151, number(self.conflict));
        field(out, 152, number(self.succeeded_again));
        field(out, 153, number(self.stoppable));
        field(out, 154, number(self.warn_after));
        field(out, 155, number(self.alert_after));
        field(out, 156, number(self.stop));
        field(out, 157, text(self.by));
        field(out, 158, text(self.reason));
        field(out, 159, number(self.paused_until));
        field(out, 160, number(self.skip_paused));
        field(out, 161, bytes(self.output));
        field(out, 162, text(self.trace_state));
        field(out, 163, number(self.origin));
        field(out, 164, number(self.life));
        field(out, 165, number(self.generation));
        field(out, 171, number(self.age));
        field(out, 177, text(self.source));
        field(out, 178, number(self.errored));
        field(out, 179, number(self.gave_up));
        field(out, 180, number(self.idle));
        field(out, 181, number(self.loss));
        field(out, 182, number(self.loss_time));
        field(out, 184, text(self.held_by));
        field(out, 185, number(self.held_for));
        field(out, 186, number(self.in_time));
        let length = (out.len() - start - 3) as u16;
        if self.kind == b'R' && usize::from(length) > MAX_SHORT_REQUEST {
            out[start] = b'Y';
        }
        out[start + 1..start + 3].copy_from_slice(&length.to_be_bytes());
        out.push(b'\n');
    }

    /// Finds the frame at the start of `data`, like [`super::decode`].
    pub fn decode(data: &'a [u8]) -> Result<Option<(Self, usize)>, &'static str> {
        let [_, high, low, rest @ ..] = data else {
            return Ok(None);
        };
        let length = usize::from(u16::from_be_bytes([*high, *low]));
        match rest.get(length) {
            _ if length > MAX_BODY => return Err("line_too_long"),
            _ if length < MIN_BODY => return Err("bad_request"),
            None => return Ok(None),
            Some(b'\n') => {}
            Some(_) => return Err("bad_request"),
        }
        let id = u64::from_be_bytes(rest[1..MIN_BODY].try_into().expect("8 bytes"));
        let mut frame = Self { kind: rest[0], id, ..Self::default() };
        frame.read_fields(&rest[MIN_BODY..length]).ok_or("bad_field")?;
        Ok(Some((frame, length + 4)))
    }

    fn read_fields(&mut self, mut fields: &'a [u8]) -> Option<()> {
        let mut last = None;
        while let [tag, high, low, rest @ ..] = fields {
            if last.replace(tag) >= Some(tag) {
                return None;
            }
            let value;
            (value, fields) = rest.split_at_checked(u16::from_be_bytes([*high, *low]).into())?;
            let number = || value.try_into().ok().map(u64::from_be_bytes);
            let text = || std::str::from_utf8(value).ok();
            match tag {
                1 => self.key = text()?,
                2 => self.token = number()?,
                3 => self.lease = number()?,
                4 => self.wait = number()?,
                5 => self.claim = Some(value.try_into().ok()?),
                6 => self.attempt = number()?,
                7 => self.stamp = Some(value.try_into().ok()?),
                8 => self.minimum = number()?,
                9 => self.cooldown = number()?,
                10 => self.period = number()?,
                11 => self.start = number()?,
                12 => self.period_end = number()?,
                13 => self.zone = text()?,
                14 => self.clock = number()?,
                15 => self.overdue = number()?,
                16 => self.slots = number()?,
                17 => self.note = text()?,
                18 => self.version = number()?,
                19 => self.schedule = text()?,
                20 => self.late_after = number()?,
                21 => self.again = number()?,
                26 => self.reserve = number()?,
                128 => self.waited = number()?,
                129 => self.trace = Some(value.try_into().ok()?),
                130 => self.level = number()?,
                131 => self.serving = number()?,
                132 => self.code = text()?,
                133 => self.message = text()?,
                134 => self.job = number()?,
                135 => self.outcome = number()?,
                136 => self.exit = number()?,
                137 => self.holding = value,
                138 => self.count = number()?,
                139 => self.holders = value,
                140 => self.scheduled = number()?,
                141 => self.no_overdue = number()?,
                142 => self.tick = number()?,
                143 => self.succeeded_at = number()?,
                144 => self.succeeded_by = text()?,
                145 => self.succeeded_for = number()?,
                146 => self.expected = number()?,
                147 => self.other_period = number()?,
                148 => self.other_schedule = text()?,
                149 => self.other_zone = text()?,
                150 => self.other_holder = text()?,
                151 => self.conflict = number()?,
                152 => self.succeeded_again = number()?,
                153 => self.stoppable = number()?,
                154 => self.warn_after = number()?,
                155 => self.alert_after = number()?,
                156 => self.stop = number()?,
                157 => self.by = text()?,
                158 => self.reason = text()?,
                159 => self.paused_until = number()?,
                160 => self.skip_paused = number()?,
                161 => self.output = value,
                162 => self.trace_state = text()?,
                163 => self.origin = number()?,
                164 => self.life = number()?,
                165 => self.generation = number()?,
                171 => self.age = number()?,
                177 => self.source = text()?,
                178 => self.errored = number()?,
                179 => self.gave_up = number()?,
                180 => self.idle = number()?,
                181 => self.loss = number()?,
                182 => self.loss_time = number()?,
                184 => self.held_by = text()?,
                185 => self.held_for = number()?,
                186 => self.in_time = number()?,
                _ => {}
            }
        }
        fields.is_empty().then_some(())
    }

    pub(super) fn into_reply(self) -> Result<Reply<'a>, &'static str> {
        match self.kind {
            b'S' | b'F' => {}
            kind if !b"ATBQRKNDO".contains(&kind) => return Err("bad_op"),
            b'A' | b'R' | b'K' if self.token == 0 => return Err("bad_token"),
            b'O' if parse_holders(self.holders, |_, _, _, _| Some(())).is_none() => return Err("bad_text"),
            _ if !is_key(self.key) => return Err("bad_key"),
            _ => {}
        }
        Ok(Reply { op: self.kind, token: self.token, owner: self.id, text: self.key, extended: Some(self) })
    }
}

fn field(out: &mut Vec<u8>, tag: u8, value: Option<impl AsRef<[u8]>>) {
    if let Some(value) = value {
        out.push(tag);
        out.extend((value.as_ref().len() as u16).to_be_bytes());
        out.extend(value.as_ref());
    }
}

/// Calls `holder` with the token, slots, name and note of each entry of the field `holders`.
pub(crate) fn parse_holders<T>(
    mut data: &[u8],
    holder: impl Fn(u64, u32, &[u8], &[u8]) -> Option<T>,
) -> Option<Vec<T>> {
    let mut list = Vec::new();
    while !data.is_empty() {
        let mut take = |length: u16| data.split_off(..usize::from(length));
        let token = u64::from_be_bytes(take(8)?.try_into().ok()?);
        let slots = u32::from_be_bytes(take(4)?.try_into().ok()?);
        let name = u16::from_be_bytes(take(2)?.try_into().ok()?);
        let note = u16::from_be_bytes(take(2)?.try_into().ok()?);
        list.push(holder(token, slots, take(name)?, take(note)?)?);
    }
    Some(list)
}

/// Rounds up to milliseconds.
pub(crate) fn millis(time: Duration) -> u64 {
    time.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(u64::MAX)
}

/// Parses a W3C `traceparent` header. Versions after 00 may have more parts.
pub(crate) fn parse_trace_parent(header: &str) -> Option<TraceParent> {
    let mut parts = header.trim().split('-');
    let mut hex = |digits| {
        let valid = |part: &&str| part.len() == digits && part.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        u128::from_str_radix(parts.next().filter(valid)?, 16).ok()
    };
    let (version, trace, span, flags) = (hex(2)?, hex(32)?, hex(16)?, hex(2)?);
    if version == 0xff || trace == 0 || span == 0 || version == 0 && parts.next().is_some() {
        return None;
    }
    [&trace.to_be_bytes()[..], &span.to_be_bytes()[8..], &[flags as u8]].concat().try_into().ok()
}
