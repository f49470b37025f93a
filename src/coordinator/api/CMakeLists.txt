gradmill_sources(gradmill_coordinator_serving SOURCES gate.cc route.cc routes/site.cc table_models.cc)
gradmill_sources(gradmill_coordinator_api
  SOURCES backbones.cc job_submission.cc model_data.cc preparations.cc stored_items.cc
          training.cc uploads.cc live/event_feed.cc live/metrics.cc live/timeline.cc routes/credentials.cc
          routes/data.cc routes/evaluation.cc routes/files.cc routes/job_items.cc routes/job_table.cc routes/jobs.cc
          routes/models.cc routes/monitoring.cc routes/nodes.cc routes/page.cc routes/pretrained.cc routes/users.cc
          routes/job_predictions.cc routes/credential_metrics.cc)
