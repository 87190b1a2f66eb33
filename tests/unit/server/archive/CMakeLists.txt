pintle_test(archive_test
  SOURCES after_format1_test.cc archiver_test.cc bucket_test.cc encrypted_backup_test.cc
    held_store_test.cc lost_changes_test.cc retention_test.cc s3_credentials_test.cc
    s3_request_test.cc time_search_test.cc
  THREADED changes_test.cc damaged_archive_test.cc feed_test.cc format_test.cc golden_test.cc
  DEPS pintle_archive)
