# Unit tests of the alert rules, for 'promtool test rules'. Each series has a value for each minute.
rule_files: [../../../../../docs/monitoring/alerts.yml]
tests:
  - name: a service is down only if no host sees it up
    interval: 1m
    input_series:
      - {series: 'vmft_services_down{machine="shop", instance="a"}', values: 0 1 0 1 1 1}
      - {series: 'vmft_services_down{machine="shop", instance="b"}', values: 1x5}
    alert_rule_test:
      - {eval_time: 2m, alertname: VmftServiceDown}
      - eval_time: 4m
        alertname: VmftServiceDown
        exp_alerts:
          - exp_labels: {machine: shop, severity: critical}
            exp_annotations: {summary: "A service of shop is down, or its guest is silent; ./vmft status says which"}
  - name: one restart is no alarm, and neither is the new count after a boot
    interval: 1m
    input_series:
      - {series: 'vmft_service_restarts_total{machine="shop", service="web"}', values: 0x5 1+1x10}
      - {series: 'vmft_service_restarts_total{machine="shop", service="db"}', values: 7x5 8x3 0x6}
    alert_rule_test:
      - eval_time: 15m
        alertname: VmftServiceRestarts
        exp_alerts:
          - exp_labels: {machine: shop, service: web, severity: warning}
            exp_annotations: {summary: "The service web of shop keeps restarting; ./vmft logs says why"}
  - name: a volume fills if it is nearly full, or will be full within hours
    interval: 1m
    input_series:
      - {series: 'vmft_volume_size_bytes{machine="low"}', values: 1000x30}
      - {series: 'vmft_volume_free_bytes{machine="low"}', values: 50x30}
      - {series: 'vmft_volume_size_bytes{machine="fast"}', values: 1000x30}
      - {series: 'vmft_volume_free_bytes{machine="fast"}', values: 400-5x30}
      - {series: 'vmft_volume_size_bytes{machine="import"}', values: 1000x30}
      - {series: 'vmft_volume_free_bytes{machine="import"}', values: 1000-5x30}
      - {series: 'vmft_volume_size_bytes{machine="steady"}', values: 1000x30}
      - {series: 'vmft_volume_free_bytes{machine="steady"}', values: 200x30}
    alert_rule_test:
      - eval_time: 30m
        alertname: VmftVolumeFills
        exp_alerts:
          - exp_labels: {machine: low, severity: warning}
            exp_annotations: {summary: "The volume of low fills up; repeat ./vmft up with a larger --volume"}
          - exp_labels: {machine: fast, severity: warning}
            exp_annotations: {summary: "The volume of fast fills up; repeat ./vmft up with a larger --volume"}
  - name: a death is an alarm for a quarter of an hour, and the new count after a takeover is none
    interval: 1m
    input_series:
      - {series: 'vmft_guest_deaths_total{machine="shop"}', values: 0x4 1x20 0x10}
    alert_rule_test:
      - eval_time: 5m
        alertname: VmftGuestDied
        exp_alerts:
          - exp_labels: {machine: shop, severity: critical}
            exp_annotations: {summary: "The guest of shop has died; ./vmft status says when and why"}
      - {eval_time: 30m, alertname: VmftGuestDied}
  - name: a short loss of protection is no alarm
    interval: 1m
    input_series:
      - {series: 'vmft_protected{machine="shop"}', values: 1 0 1 0 0 0}
    alert_rule_test:
      - {eval_time: 2m, alertname: VmftNotProtected}
      - eval_time: 5m
        alertname: VmftNotProtected
        exp_alerts:
          - exp_labels: {machine: shop, severity: warning}
            exp_annotations: {summary: "shop would not survive the loss of its host; ./vmft status says why"}
