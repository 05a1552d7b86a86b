"""A Django project in one file: POST adds a note, and every request lists them."""
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import HttpResponse
from django.urls import path

settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "/data/notes.db"}},
)
application = get_wsgi_application()


class Note(models.Model):
    text = models.TextField()

    class Meta:
        app_label = "notes"


def notes(request):
    if "note" in request.POST:
        Note.objects.create(text=request.POST["note"])
    return HttpResponse((note.text + "\n" for note in Note.objects.all()), content_type="text/plain")


urlpatterns = [path("notes/", notes)]

# With its default journal, SQLite may lose the last commit in a power cut.
with connection.cursor() as cursor:
    cursor.execute("PRAGMA journal_mode=WAL")
if Note._meta.db_table not in connection.introspection.table_names():
    with connection.schema_editor() as schema:
        schema.create_model(Note)
connection.close()
