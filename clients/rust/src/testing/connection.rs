//! The server's end of a connection in memory.

use std::io;

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex},
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

use super::table::{Caller, Table};
use crate::{
    config::Stream,
    wire::{
        self,
        extension::{BASE_LEVEL, Frame, HELLO},
    },
};

/// How many bytes can be on their way in each direction.
const BUFFER: usize = 64 << 10;
/// The length of the answer to the challenge, with its newline.
const DIGEST_LINE: usize = 44;

/// Returns the client's end. The task of the other end runs until that is dropped.
pub(super) fn open(table: watch::Sender<Table>) -> Box<dyn Stream> {
    let (client, server) = duplex(BUFFER);
    tokio::spawn(serve(server, table));
    Box::new(client)
}

async fn serve(mut stream: DuplexStream, table: watch::Sender<Table>) -> io::Result<()> {
    stream.write_all(b"SHA-256 abcdefgh\n").await?;
    stream.read_exact(&mut [0; DIGEST_LINE]).await?;
    stream.write_all(b"\n\n").await?; // the ready frame of a server with a data directory

    // The broker's limits of pending requests also limit the replies.
    let (replies, mut unsent) = mpsc::unbounded_channel();
    let mut caller = Caller { replies, name: "".into(), id: 0, extended: true };
    let mut changes = table.subscribe();
    let mut input = Vec::new();
    loop {
        let deadline = changes.borrow_and_update().next_deadline();
        tokio::select! { biased;
            Some(reply) = unsent.recv() => stream.write_all(&reply).await?,
            read = stream.read_buf(&mut input) => {
                if read? == 0 {
                    return Ok(());
                }
                while let Some(used) = take_request(&input, &mut caller, &table) {
                    input.drain(..used);
                }
            }
            () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {
                table.send_modify(Table::advance);
            }
            _ = changes.changed() => {}
        }
    }
}

/// Handles the first request in `input`, if it is complete. Returns the number of its bytes.
fn take_request(input: &[u8], caller: &mut Caller, table: &watch::Sender<Table>) -> Option<usize> {
    caller.extended = matches!(input.first(), Some(b'X' | b'Y'));
    let (request, used) = if caller.extended {
        Frame::decode(input).expect("the broker sends valid frames")?
    } else {
        let (plain, used) = wire::server::decode(input)?;
        let (wait, lease) = (1000 * u64::from(plain.wait), 1000 * u64::from(plain.lease));
        let wire::Request { op: kind, owner: id, token, key, .. } = plain;
        (Frame { kind, id, key, token, wait, lease, ..Frame::default() }, used)
    };
    caller.id = request.id;

    match request.kind {
        b'I' if request.key == HELLO => {
            caller.extended = true;
            caller.reply(Frame { kind: b'S', level: BASE_LEVEL, serving: 1, ..Frame::default() });
        }
        b'I' => caller.name = request.key.into(),
        _ => table.send_modify(|table| table.handle(caller, &request)),
    }
    Some(used)
}
