//! What an observer learns about a key.

use crate::{
    Token,
    wire::extension::{Frame, parse_holders},
};

/// The holders of a key at one moment. It can be outdated when you read it: only a lock excludes others.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holders {
    /// The number of holders. It is 0 for a key that is free or cools down.
    pub count: u64,
    /// The oldest 64 of them, the oldest first.
    pub oldest: Vec<Holder>,
    pub(crate) version: u64,
}

/// One grant of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holder {
    /// The fencing token.
    pub token: Token,
    /// How many holders this one allows: 1 for an exclusive lock, and `u32::MAX` for a shared one.
    pub slots: u32,
    /// The name that the client gave itself.
    pub name: String,
    /// See [`Hold::note`](crate::Hold::note).
    pub note: String,
}

impl Holders {
    /// Reads an `O`. Returns `None` if it is invalid.
    pub(crate) fn from_reply(reply: &Frame<'_>) -> Option<Self> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let oldest = parse_holders(reply.holders, |token, slots, name, note| {
            Some(Holder { token: Token::new(token)?, slots, name: text(name), note: text(note) })
        })?;
        (reply.version != 0).then_some(Self { count: reply.count, oldest, version: reply.version })
    }
}
