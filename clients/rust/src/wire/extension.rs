//! Extended frames (docs/PROTOCOL.md, section 6).

use std::time::Duration;

use super::{Reply, is_key};

/// The name of the `I` that asks for the extension.
pub(crate) const HELLO: &str = "\0ticketing extension";
/// The feature level of claims, cooldowns and minimums.
pub(crate) const CLAIM_LEVEL: u64 = 3;
pub(crate) const MAX_LONG_WAIT: Duration = Duration::from_hours(365 * 24);
pub(crate) const MAX_COOLDOWN: Duration = Duration::from_hours(7 * 24);
/// The limits of a frame in bytes, from its kind to its last field.
const MIN_BODY: usize = 9;
const MAX_BODY: usize = 2048;

/// A W3C trace ID, span ID and flags.
pub(crate) type Trace = [u8; 25];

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
    pub waited: u64,
    pub trace: Option<Trace>,
    pub level: u64,
    pub serving: u64,
    pub code: &'a str,
    pub message: &'a str,
}

impl<'a> Frame<'a> {
    pub fn append(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend([b'X', 0, 0, self.kind]);
        out.extend(self.id.to_be_bytes());
        let number = |n: u64| (n != 0).then(|| n.to_be_bytes());
        let text = |text: &'a str| (!text.is_empty()).then_some(text);
        field(out, 1, text(self.key));
        field(out, 2, number(self.token));
        field(out, 3, number(self.lease));
        field(out, 4, number(self.wait));
        field(out, 5, self.claim);
        field(out, 6, number(self.attempt));
        field(out, 7, self.stamp);
        field(out, 8, number(self.minimum));
        field(out, 9, number(self.cooldown));
        field(out, 128, number(self.waited));
        field(out, 129, self.trace);
        field(out, 130, number(self.level));
        field(out, 131, number(self.serving));
        field(out, 132, text(self.code));
        field(out, 133, text(self.message));
        let length = (out.len() - start - 3) as u16;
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
                128 => self.waited = number()?,
                129 => self.trace = Some(value.try_into().ok()?),
                130 => self.level = number()?,
                131 => self.serving = number()?,
                132 => self.code = text()?,
                133 => self.message = text()?,
                _ => {}
            }
        }
        fields.is_empty().then_some(())
    }

    pub(super) fn into_reply(self) -> Result<Reply<'a>, &'static str> {
        match self.kind {
            b'S' | b'F' => {}
            kind if !b"ATBQRKN".contains(&kind) => return Err("bad_op"),
            b'A' | b'R' | b'K' if self.token == 0 => return Err("bad_token"),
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

/// Rounds up to milliseconds, and stops at the longest duration of any field.
pub(crate) fn millis(time: Duration) -> u64 {
    time.min(MAX_LONG_WAIT).as_nanos().div_ceil(1_000_000) as u64
}

/// Parses a W3C `traceparent` header. Versions after 00 may have more parts.
pub(crate) fn parse_trace_parent(header: &str) -> Option<Trace> {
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
