//! Connects to a host name that may have several addresses.

use std::{io, net::SocketAddr, time::Duration};

use tokio::{
    net::{TcpStream, lookup_host},
    task::JoinSet,
    time::sleep,
};

/// How long an address may be silent before the next one is tried beside it.
const HEAD_START: Duration = Duration::from_millis(250);

/// Connects to host:port. The caller limits the time.
pub(crate) async fn connect_to_any(addr: String) -> io::Result<TcpStream> {
    let addresses: Vec<SocketAddr> = lookup_host(addr).await?.collect();
    first_success(addresses.into_iter().map(TcpStream::connect).collect()).await
}

/// Starts the attempts in order, and returns the first connection or the last error.
pub(crate) async fn first_success<T, F>(attempts: Vec<F>) -> io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let (mut untried, mut running) = (attempts.into_iter(), JoinSet::new());
    let mut error = io::Error::new(io::ErrorKind::InvalidInput, "the host name has no address");
    loop {
        if let Some(attempt) = untried.next() {
            running.spawn(attempt);
        }
        let ended = tokio::select! {
            ended = running.join_next() => ended,
            () = sleep(HEAD_START), if untried.len() > 0 => continue,
        };
        match ended.transpose()? {
            Some(Ok(connection)) => return Ok(connection),
            Some(Err(err)) => error = err,
            None => return Err(error),
        }
    }
}
