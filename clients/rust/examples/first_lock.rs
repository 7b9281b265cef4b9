//! Acquires and releases a lock. Start a server first: `make run`, at the top of the checkout.

use std::time::Duration;
use ticketing::TicketBroker;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let broker = TicketBroker::connect(["127.0.0.1:5225"]);
    let ticket = broker.acquire("key", Duration::from_secs(5), Duration::from_secs(30), Duration::from_secs(2)).await?;
    let token = ticket.token();
    ticket.release().await?;

    println!("acquired and released with the fencing token {token}");
    Ok(())
}
