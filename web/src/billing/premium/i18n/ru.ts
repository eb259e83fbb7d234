import type { Strings } from './en.ts';

export const ru: Strings = {
  active: 'У вас есть Premium',
  inactive: 'У вас нет Premium',
  notForSale: 'В этом приложении нельзя купить Premium.',
  perMonth: (price) => `${price} в месяц`,
  perYear: (price) => `${price} в год`,
  terms: 'Продлевается автоматически. Можно отменить в любой момент.',
  pastDue: 'Последний платёж не прошёл. Подпишитесь заново, чтобы сменить карту.',
  renewsOn: (date) => `Продлится ${date}`,
  endsOn: (date) => `Закончится ${date}`,
  subscribe: 'Подписаться',
  resume: 'Возобновить',
  cancel: 'Отменить подписку',
  cancelQuestion: 'Отменить подписку?',
  cancelHint: 'Premium действует до конца оплаченного периода. После этого ничего не удаляется.',
  endsWithAccount:
    'Подписка Premium закончится, новых списаний не будет. За уже оплаченное время деньги не возвращаются.',
  lostWithAccount: 'Premium закончится. За оставшееся время деньги не возвращаются.',
  stopRenewing: 'Не продлевать',
  included: 'Что входит',
  insteadOf: (premium, standard) => `${premium} вместо ${standard}`,
  raises: (standard, premium) => `Premium увеличит ваш лимит с ${standard} до ${premium}.`,
  limitReached: 'Лимит достигнут',
  required: 'Эта функция входит в Premium.',
  learnMore: 'Подробнее о Premium',
  features: {
    noAds: {
      name: 'Без рекламы',
      hint: 'Никаких рекламных сообщений в каналах',
    },
    translation: {
      name: 'Автоматический перевод',
      hint: 'Переводите чаты целиком',
    },
    transcription: {
      name: 'Расшифровка голоса',
      hint: 'Превращайте голосовые и видео в текст',
    },
  },
  limits: {
    max_bots: 'Боты',
    max_pinned_dialogs: 'Закреплённые чаты',
    max_file_bytes: 'Размер файла',
    file_quota_bytes: 'Хранилище',
    max_folders: 'Папки',
    max_bio_chars: 'Символы в описании профиля',
    translated_chars_per_day: 'Символы перевода в день',
  },
};
