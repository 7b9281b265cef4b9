//! The wire protocol, as docs/internals/PROTOCOL.md specifies it.

pub(crate) mod extension;

use std::time::Duration;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

/// The port of an address that has none.
pub(crate) const DEFAULT_PORT: u16 = 5225;
/// The longest frame in bytes, without its newline.
pub(crate) const MAX_FRAME: usize = 192;
/// The longest key or name in bytes.
pub(crate) const MAX_KEY: usize = 128;
/// The longest line of a handshake in bytes.
pub(crate) const MAX_LINE: usize = 256;
/// The longest wait and the longest lease in seconds.
pub(crate) const MAX_WAIT: u64 = 255;
pub(crate) const MAX_LEASE: u64 = 250;

/// One frame from the client to the server. Fields that the op doesn't have are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Request<'a> {
    pub op: u8,
    pub wait: u8,
    pub lease: u8,
    pub owner: u64,
    pub token: u64,
    /// The key, or the name of an identify.
    pub key: &'a str,
}

impl Request<'_> {
    pub fn append(&self, out: &mut Vec<u8>) {
        out.push(self.op);
        match self.op {
            b'A' => {
                out.extend([self.wait, self.lease]);
                out.extend(self.owner.to_be_bytes());
            }
            b'R' => out.extend(self.token.to_be_bytes()),
            b'K' => {
                out.push(self.lease);
                out.extend(self.token.to_be_bytes());
            }
            b'C' => out.extend(self.owner.to_be_bytes()),
            _ => {}
        }
        out.extend(self.key.as_bytes());
        out.push(b'\n');
    }
}

/// One frame from the server to the client. Fields that the op doesn't have are 0.
#[derive(Clone, Copy, Default)]
#[cfg_attr(test, derive(Debug, PartialEq))]
pub(crate) struct Reply<'a> {
    /// The op, or a newline for an empty frame.
    pub op: u8,
    pub token: u64,
    pub owner: u64,
    /// The key, the address of the leader, or the reason of an error.
    pub text: &'a str,
    /// All fields of an extended reply. Its kind is the op, and its ID the owner.
    pub extended: Option<extension::Frame<'a>>,
}

/// Finds the first reply in `data` and the number of its bytes. `None` means that more bytes are
/// needed. An error names what is wrong with the reply.
pub(crate) fn decode(data: &[u8]) -> Result<Option<(Reply<'_>, usize)>, &'static str> {
    let Some(&op) = data.first() else {
        return Ok(None);
    };
    let header = match op {
        b'\n' => return Ok(Some((Reply { op, ..Reply::default() }, 1))),
        b'X' => return extension::Frame::decode(data)?.map(|(x, used)| Ok((x.into_reply()?, used))).transpose(),
        b'A' => 16,
        b'T' | b'B' | b'R' | b'K' | b'N' => 8,
        b'M' | b'L' | b'E' => 0,
        _ => return Err("bad_op"),
    };
    let Some(rest) = data.get(1 + header..data.len().min(MAX_FRAME + 1)) else {
        return Ok(None);
    };
    let Some(length) = rest.iter().position(|&b| b == b'\n') else {
        return if data.len() > MAX_FRAME { Err("line_too_long") } else { Ok(None) };
    };
    let number = |at: usize| u64::from_be_bytes(data[at..at + 8].try_into().expect("8 bytes"));
    let text = std::str::from_utf8(&rest[..length]);
    let mut reply = Reply { op, text: text.unwrap_or(""), ..Reply::default() };
    match op {
        b'A' => (reply.token, reply.owner) = (number(1), number(9)),
        b'T' | b'B' => reply.owner = number(1),
        b'R' | b'K' | b'N' => reply.token = number(1),
        _ if reply.text.is_empty() => return Err("bad_text"),
        _ => return Ok(Some((reply, 2 + length))),
    }
    if reply.token == 0 && matches!(op, b'A' | b'R' | b'K') {
        return Err("bad_token"); // token 0 is never granted
    }
    if !is_key(reply.text) {
        return Err("bad_key");
    }
    Ok(Some((reply, 2 + header + length)))
}

/// Rounds up to whole seconds.
pub(crate) fn seconds(time: Duration) -> u64 {
    time.as_secs() + u64::from(time.subsec_nanos() > 0)
}

/// Reports whether a server accepts the key.
pub(crate) fn is_key(key: &str) -> bool {
    (1..=MAX_KEY).contains(&key.len()) && !key.bytes().any(|b| b == b' ' || b == b'\n')
}

/// The answer to a challenge, or `None` if the line is not a challenge.
pub(crate) fn answer_challenge(line: &[u8], token: &[u8]) -> Option<String> {
    let nonce = line.strip_prefix(b"SHA-256 ")?;
    if nonce.len() != 8 || !nonce.iter().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_')) {
        return None;
    }
    let digest = ring::digest::digest(&ring::digest::SHA256, &[token, nonce].concat());
    Some(URL_SAFE_NO_PAD.encode(digest) + "\n")
}

pub(crate) mod server {
    //! The server's side of the codec, for tests and the module `testing`.

    use super::{MAX_FRAME, Reply, Request, is_key};

    pub fn append(reply: &Reply<'_>, out: &mut Vec<u8>) {
        out.push(reply.op);
        if reply.op == b'\n' {
            return;
        }
        if matches!(reply.op, b'A' | b'R' | b'K' | b'N') {
            out.extend(reply.token.to_be_bytes());
        }
        if matches!(reply.op, b'A' | b'T' | b'B') {
            out.extend(reply.owner.to_be_bytes());
        }
        out.extend(reply.text.as_bytes());
        out.push(b'\n');
    }

    /// Finds the first request in `data`, like `decode`.
    pub fn decode(data: &[u8]) -> Option<(Request<'_>, usize)> {
        let &op = data.first()?;
        let header = match op {
            b'A' => 10,
            b'R' | b'C' => 8,
            b'K' => 9,
            b'I' => 0,
            _ => panic!("the client sent the op {op:#x}"),
        };
        let rest = data.get(1 + header..)?;
        let length = rest.iter().position(|&b| b == b'\n')?;
        assert!(1 + header + length <= MAX_FRAME, "the client sent a frame of {} bytes", 1 + header + length);
        let number = |at: usize| u64::from_be_bytes(data[at..at + 8].try_into().unwrap());
        let mut request = Request { op, key: std::str::from_utf8(&rest[..length]).unwrap(), ..Request::default() };
        match op {
            b'A' => (request.wait, request.lease, request.owner) = (data[1], data[2], number(3)),
            b'K' => (request.lease, request.token) = (data[1], number(2)),
            b'C' => request.owner = number(1),
            b'R' => request.token = number(1),
            _ => {}
        }
        assert!(op == b'I' || is_key(request.key), "the client sent the key {:?}", request.key);
        Some((request, 2 + header + length))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    fn vectors(name: &str) -> Value {
        let path = format!("{}/../../core/wire/testdata/{name}.json", env!("CARGO_MANIFEST_DIR"));
        serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
    }

    fn list<'a>(value: &'a Value, name: &str) -> &'a [Value] {
        value[name].as_array().unwrap()
    }

    fn text<'a>(value: &'a Value, name: &str) -> &'a str {
        value[name].as_str().unwrap_or("")
    }

    fn hex(digits: &str) -> Vec<u8> {
        let digits: Vec<u8> = digits.bytes().filter(|b| *b != b' ').collect();
        let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
        digits.chunks(2).map(byte).collect()
    }

    fn op(frame: &Value) -> u8 {
        text(frame, "op").bytes().next().unwrap_or(b'\n')
    }

    fn number(frame: &Value, name: &str) -> u64 {
        text(frame, name).parse().unwrap_or(0)
    }

    fn request(frame: &Value) -> Request<'_> {
        let small = |name| frame[name].as_u64().unwrap_or(0) as u8;
        let (owner, token) = (number(frame, "owner"), number(frame, "token"));
        Request { op: op(frame), wait: small("wait"), lease: small("lease"), owner, token, key: text(frame, "key") }
    }

    fn reply(frame: &Value) -> Reply<'_> {
        let text = if frame["key"].is_string() { text(frame, "key") } else { text(frame, "text") };
        Reply { op: op(frame), token: number(frame, "token"), owner: number(frame, "owner"), text, extended: None }
    }

    /// Decodes all replies, and returns the error or the number of bytes of an unfinished frame.
    fn decode_all(mut data: &[u8]) -> (Vec<Reply<'_>>, Result<usize, &'static str>) {
        let mut replies = Vec::new();
        loop {
            match decode(data) {
                Ok(Some((reply, used))) => {
                    replies.push(reply);
                    data = &data[used..];
                }
                Ok(None) => return (replies, Ok(data.len())),
                Err(fault) => return (replies, Err(fault)),
            }
        }
    }

    #[test]
    fn frames_match_the_vectors() {
        let all = vectors("vectors");
        for vector in list(&all, "requests") {
            let (bytes, frame) = (hex(text(vector, "hex")), request(&vector["frame"]));
            let mut encoded = Vec::new();
            frame.append(&mut encoded);
            assert_eq!(encoded, bytes, "{vector}");
            assert_eq!(server::decode(&bytes), Some((frame, bytes.len())), "{vector}");
        }
        for vector in list(&all, "replies") {
            let (bytes, frame) = (hex(text(vector, "hex")), reply(&vector["frame"]));
            assert_eq!(decode(&bytes), Ok(Some((frame, bytes.len()))), "{vector}");
            let mut encoded = Vec::new();
            server::append(&frame, &mut encoded);
            assert_eq!(encoded, bytes, "{vector}");
            for cut in 0..bytes.len() {
                assert_eq!(decode(&bytes[..cut]), Ok(None), "{vector} cut at {cut}");
            }
        }
    }

    #[test]
    fn streams_and_faults_match_the_vectors() {
        let all = vectors("vectors");
        for vector in list(&all, "streams").iter().filter(|v| v["side"] == "reply") {
            let bytes: Vec<u8> = list(vector, "chunks").iter().flat_map(|c| hex(c.as_str().unwrap())).collect();
            let (replies, rest) = decode_all(&bytes);
            assert_eq!(replies, list(vector, "frames").iter().map(reply).collect::<Vec<_>>(), "{vector}");
            assert_eq!(rest.unwrap() > 0, vector["ends_inside_frame"] == true, "{vector}");
        }
        for vector in list(&all, "faults").iter().filter(|v| v["side"] == "reply") {
            let bytes = hex(text(vector, "hex"));
            let known = vector["known_at"].as_u64().unwrap() as usize;
            let (replies, fault) = decode_all(&bytes[..known]);
            assert_eq!(replies, list(vector, "frames").iter().map(reply).collect::<Vec<_>>(), "{vector}");
            assert_eq!(fault, Err(text(vector, "reason")), "{vector}");
            assert!(decode_all(&bytes[..known - 1]).1.is_ok(), "{vector}: the fault is known too early");
        }
    }

    fn extended_vectors() -> Vec<Value> {
        [
            "extension",
            "options",
            "schedule",
            "pause",
            "identity",
            "source",
            "loss",
            "loss_reason",
            "blocker",
            "in_time",
            "reserve",
        ]
        .map(|name| vectors(name).as_array().unwrap().clone())
        .concat()
    }

    fn extended(vector: &Value) -> extension::Frame<'_> {
        let fields = &vector["fields"];
        let number = |name| fields[name].as_u64().unwrap_or(0);
        extension::Frame {
            kind: text(vector, "kind").as_bytes()[0],
            id: vector["id"].as_u64().unwrap(),
            key: text(fields, "key"),
            code: text(fields, "code"),
            message: text(fields, "message"),
            token: number("token"),
            lease: number("lease"),
            wait: number("wait"),
            attempt: number("attempt"),
            minimum: number("minimum"),
            cooldown: number("cooldown"),
            waited: number("waited"),
            level: number("level"),
            serving: number("serving"),
            period: number("period"),
            start: number("start"),
            period_end: number("period_end"),
            zone: text(fields, "zone"),
            clock: number("clock"),
            overdue: number("overdue"),
            slots: number("slots"),
            note: text(fields, "note"),
            version: number("version"),
            job: number("job"),
            outcome: number("outcome"),
            exit: number("exit"),
            holding: hex(text(fields, "holding")).leak(),
            count: number("count"),
            schedule: text(fields, "schedule"),
            succeeded_by: text(fields, "succeeded_by"),
            other_schedule: text(fields, "other_schedule"),
            other_zone: text(fields, "other_zone"),
            other_holder: text(fields, "other_holder"),
            late_after: number("late_after"),
            again: number("again"),
            reserve: number("reserve"),
            scheduled: number("scheduled"),
            no_overdue: number("no_overdue"),
            tick: number("tick"),
            succeeded_at: number("succeeded_at"),
            succeeded_for: number("succeeded_for"),
            expected: number("expected"),
            other_period: number("other_period"),
            conflict: number("conflict"),
            succeeded_again: number("succeeded_again"),
            stoppable: number("stoppable"),
            warn_after: number("warn_after"),
            alert_after: number("alert_after"),
            stop: number("stop"),
            by: text(fields, "by"),
            reason: text(fields, "reason"),
            paused_until: number("paused_until"),
            skip_paused: number("skip_paused"),
            output: hex(text(fields, "output")).leak(),
            trace_state: text(fields, "trace_state"),
            origin: number("origin"),
            life: number("life"),
            generation: number("generation"),
            age: number("age"),
            source: text(fields, "source"),
            errored: number("errored"),
            gave_up: number("gave_up"),
            idle: number("idle"),
            loss: number("loss"),
            loss_time: number("loss_time"),
            held_by: text(fields, "held_by"),
            held_for: number("held_for"),
            in_time: number("in_time"),
            holders: hex(text(fields, "holders")).leak(),
            claim: hex(text(fields, "claim")).try_into().ok(),
            stamp: hex(text(fields, "stamp")).try_into().ok(),
            trace: hex(text(fields, "trace")).try_into().ok(),
        }
    }

    #[test]
    fn extended_frames_match_the_vectors() {
        // Only servers check the fields and the length of requests.
        let for_servers =
            |v: &Value| v["failed"].is_string() || v["side"] == "request" && v["error"] == "line_too_long";
        for vector in extended_vectors().iter().filter(|v| !for_servers(v)) {
            let bytes = hex(text(vector, "hex"));
            if vector["error"].is_string() {
                assert_eq!(decode(&bytes), Err(text(vector, "error")), "{vector}");
                continue;
            }
            let (frame, mut encoded) = (extended(vector), Vec::new());
            frame.append(&mut encoded);
            assert!(encoded == bytes || vector["decode_only"] == true, "{vector}");
            if vector["side"] == "reply" {
                let (reply, used) = decode(&bytes).unwrap().unwrap();
                assert_eq!((reply.extended, used), (Some(frame), bytes.len()), "{vector}");
            }
            let is_long_release = bytes[0] == b'Y'; // only servers read it
            assert!(is_long_release || (0..bytes.len()).all(|cut| decode(&bytes[..cut]) == Ok(None)), "{vector}");
        }
    }

    #[test]
    fn damaged_extended_frames_are_rejected_or_stay_within_their_length() {
        let mut random = fastrand::Rng::with_seed(1);
        for vector in &extended_vectors() {
            let intact = hex(text(vector, "hex"));
            for _ in 0..1000 {
                let mut bytes = intact.clone();
                bytes[random.usize(1..intact.len())] = random.u8(..);
                if let Ok(Some((reply, used))) = decode(&bytes) {
                    assert!(bytes[used - 1] == b'\n' && (reply.op != b'A' || reply.token != 0), "{bytes:?}");
                }
            }
        }
    }

    #[test]
    fn handshakes_match_the_vectors() {
        let all = vectors("vectors");
        for vector in list(&all, "handshakes") {
            let line = text(vector, "challenge").trim_end_matches('\n');
            let answer = answer_challenge(line.as_bytes(), text(vector, "token").as_bytes());
            assert_eq!(answer.as_deref(), Some(text(vector, "answer")), "{vector}");
        }
        for vector in list(&all, "bad_challenges") {
            assert_eq!(answer_challenge(text(vector, "line").as_bytes(), b""), None, "{vector}");
        }
    }
}
