# When the alerts for followers fire, and when they must not: promtool test rules blockdb-follow-alerts-test.yml
rule_files:
  - ../../../../deploy/prometheus/blockdb-follow-alerts.yml

evaluation_interval: 1m

tests:
  - name: a follower that runs, one that hangs, one whose machine has gone, and one whose spare has taken over
    interval: 1m
    input_series:
      - series: blockdb_follow_updated_timestamp_seconds{follower="runs", instance="a"}
        values: 0+60x20
      - series: blockdb_follow_updated_timestamp_seconds{follower="hangs", instance="a"}
        values: 0+60x5 300+0x15
      - series: blockdb_follow_updated_timestamp_seconds{follower="gone", instance="b"}
        values: 0+60x5 stale
      - series: blockdb_follow_updated_timestamp_seconds{follower="runs", instance="b"}
        values: 0+60x5 stale
    alert_rule_test:
      - {eval_time: 9m, alertname: BlockDBFollowerStopped}
      - eval_time: 20m
        alertname: BlockDBFollowerStopped
        exp_alerts:
          - exp_labels: {severity: critical, follower: hangs}
            exp_annotations:
              summary: "The follower hangs has stopped or hangs"
              description: &stopped "PostgreSQL keeps its log meanwhile. The follower's last messages give the cause."
              runbook_url: docs/operate/runbook.md#blockdbfollowerstopped
          - exp_labels: {severity: critical, follower: gone}
            exp_annotations:
              summary: "The follower gone has stopped or hangs"
              description: *stopped
              runbook_url: docs/operate/runbook.md#blockdbfollowerstopped

  - name: a lag that grows beside the old file of a stopped process, and the lag of a spare
    interval: 1m
    input_series:
      - series: blockdb_follow_updated_timestamp_seconds{follower="slow", instance="a"}
        values: 0+60x20
      - series: blockdb_follow_lag_seconds{follower="slow", instance="a"}
        values: 0+60x20
      - series: blockdb_follow_updated_timestamp_seconds{follower="slow", instance="b"}
        values: 0+0x20
      - series: blockdb_follow_lag_seconds{follower="slow", instance="b"}
        values: 0+0x20
      - series: blockdb_follow_updated_timestamp_seconds{follower="quick", instance="a"}
        values: 0+60x20
      - series: blockdb_follow_lag_seconds{follower="quick", instance="a"}
        values: 1+0x20
      - series: blockdb_follow_updated_timestamp_seconds{follower="quick", instance="b"}
        values: 0+60x20
      - series: blockdb_follow_lag_seconds{follower="quick", instance="b"}
        values: 0+60x20
    alert_rule_test:
      - {eval_time: 9m, alertname: BlockDBFollowerBehind}
      - eval_time: 15m
        alertname: BlockDBFollowerBehind
        exp_alerts:
          - exp_labels: {severity: warning, follower: slow}
            exp_annotations:
              summary: "The follower slow is more than five minutes behind"
              description: "It is too slow, or cannot reach PostgreSQL or BlockDB. See 'blockdb-cli follow --status'."
              runbook_url: docs/operate/runbook.md#blockdbfollowerbehind

  - name: retained log with and without a limit, and a table that waits
    interval: 1m
    input_series:
      - series: blockdb_follow_retained_bytes{follower="tight"}
        values: 600000000+0x20
      - series: blockdb_follow_slot_room_bytes{follower="tight"}
        values: 400000000+0x20
      - series: blockdb_follow_retained_bytes{follower="roomy"}
        values: 2000000000+0x20
      - series: blockdb_follow_slot_room_bytes{follower="roomy"}
        values: 50000000000+0x20
      - series: blockdb_follow_retained_bytes{follower="unlimited"}
        values: 2000000000+0x20
      - series: blockdb_follow_retained_bytes{follower="small"}
        values: 600000000+0x20
      - series: blockdb_follow_waiting_tables{follower="small"}
        values: 1+0x20
      - series: blockdb_follow_waiting_tables{follower="roomy"}
        values: 1+0x5 0+0x15
    alert_rule_test:
      - eval_time: 12m
        alertname: BlockDBFollowerRetainsLog
        exp_alerts:
          - exp_labels: {severity: critical, follower: tight}
            exp_annotations:
              summary: "PostgreSQL keeps much log for the follower tight"
              description: &retained "Its disk fills up, or it gives up the slot. Let the follower catch up, and end long transactions."
              runbook_url: docs/operate/runbook.md#blockdbfollowerretainslog
          - exp_labels: {severity: critical, follower: unlimited}
            exp_annotations:
              summary: "PostgreSQL keeps much log for the follower unlimited"
              description: *retained
              runbook_url: docs/operate/runbook.md#blockdbfollowerretainslog
      - eval_time: 16m
        alertname: BlockDBFollowerNeedsOperator
        exp_alerts:
          - exp_labels: {severity: warning, follower: small}
            exp_annotations:
              summary: "The follower small has tables or new columns that wait for a person"
              description: "'blockdb-cli follow --status' names them, and says what to do."
              runbook_url: docs/operate/runbook.md#blockdbfollowerneedsoperator
