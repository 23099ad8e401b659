//! Performs the steps that the test names on standard input (see doc.go).
#![deny(warnings)]

mod disruptions;
mod steps;
mod support;
mod watches;

use std::time::Duration;

use disruptions::Disruptions;
use etcd_client::Client;
use support::{connect, Outcome};

const TIMEOUT: Duration = Duration::from_secs(60);

async fn perform(line: &str, client: &mut Client, disruptions: &mut Disruptions) -> Outcome {
    match line.split(' ').collect::<Vec<_>>()[..] {
        ["unknown-ca"] => steps::unknown_ca().await,
        ["wrong-password"] => steps::wrong_password().await,
        ["forbidden-put"] => steps::forbidden_put(client).await,
        ["keys"] => steps::keys(client).await,
        ["large-value"] => steps::large_value(client).await,
        ["pages"] => steps::pages(client).await,
        ["transaction"] => steps::transaction(client).await,
        ["lease"] => steps::lease(client).await,
        ["lock"] => steps::lock(client).await,
        ["election"] => steps::election(client).await,
        ["namespace"] => steps::namespace(client).await,
        ["members"] => steps::members(client).await,
        ["maintenance"] => steps::maintenance().await,
        ["hash"] => steps::hash().await,
        ["snapshot"] => steps::snapshot().await,
        ["users"] => steps::users().await,
        ["lease-expiry"] => watches::lease_expiry(client).await,
        ["watch"] => watches::watch(client).await,
        ["watch-history"] => watches::history(client).await,
        ["watch-large-revision"] => watches::large_revision(client).await,
        ["watch-progress"] => watches::progress(client).await,
        ["forbidden-watch"] => watches::first_values(client, "~secret", 0).await,
        ["follow-news"] => disruptions.follow_news().await,
        [step] if step.starts_with("news-") => disruptions.news().await,
        ["compacted-read"] => disruptions.compacted_read().await,
        ["compacted-watch"] => watches::first_values(client, "news", 2).await,
        ["prepare-failure", leader, _] => disruptions.prepare_failure(leader.parse()?).await,
        ["put-after-failure"] => disruptions.put_after_failure().await,
        ["lock-after-failure"] => disruptions.lock_after_failure().await,
        ["prepare-expiry", url] => disruptions.prepare_expiry(url).await,
        ["get-after-expiry"] => disruptions.get_after_expiry().await,
        ["watch-after-expiry", revision] => disruptions.watch_after_expiry(revision.parse()?).await,
        ["renewal-after-expiry"] => disruptions.renewal_after_expiry().await,
        ["token-kept-by-renewals"] => disruptions.token_kept_by_renewals().await,
        _ => Ok("lacking".into()),
    }
}

// The runtime has worker threads, which serve the connections while this one waits for input.
#[tokio::main(worker_threads = 2)]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut client = connect("app").await?;
    let mut disruptions = Disruptions::new(client.clone());
    for line in std::io::stdin().lines() {
        let line = line?;
        match tokio::time::timeout(TIMEOUT, perform(&line, &mut client, &mut disruptions)).await {
            Ok(Ok(outcome)) => println!("{outcome}"),
            Ok(Err(error)) => println!("failed: {error:?}"),
            Err(_) => println!("timed out"),
        }
    }
    Ok(())
}
