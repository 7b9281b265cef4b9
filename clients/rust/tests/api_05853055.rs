//! Uses the public API that commit 05853055 added to that of `api_a8a341c8.rs`. If this file no longer compiles,
//! programs of users don't either. Never edit it: change the library instead.
#![allow(dead_code, deprecated, clippy::all)]

fn key_for_text_or_bytes(name: impl AsRef<[u8]>) -> String {
    ticketing::key_for(name)
}
